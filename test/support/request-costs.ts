/**
 * Tells the statements that requests cause from those of the engine's background work, which may run at any moment: its loops,
 * its answers to notifications, and the notifier, which joins announcements of tasks and sends them when their requests have ended.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { WakeLoop } from '../../base/wake-loop.ts';
import { TaskNotifier } from '../../channels/pull/dispatch/notifier.ts';

/** Create it before the engine starts, so that it sees every pass of a loop begin. It only watches, and changes no call. */
export class RequestCosts {
  #inBackground = new AsyncLocalStorage();
  #wake = Reflect.get(WakeLoop.prototype, 'wake');
  #announce = Reflect.get(TaskNotifier.prototype, 'notify');
  #announcementCount = 0;
  #statements = [];
  #transactions = [];

  constructor(database) {
    const [inBackground, wake, announce] = [this.#inBackground, this.#wake, this.#announce];
    WakeLoop.prototype.wake = function () {
      inBackground.run(true, () => wake.call(this));
    };
    const countAnnouncement = () => {
      if (inBackground.getStore() !== true) this.#announcementCount += 1;
    };
    TaskNotifier.prototype.notify = function (key, count) {
      countAnnouncement();
      inBackground.run(true, () => announce.call(this, key, count));
    };
    const listen = database.listen.bind(database);
    database.listen = (channel, hear) => listen(channel, (payload) => inBackground.run(true, hear, payload));
    this.#watch(database);
    const transaction = database.transaction.bind(database);
    database.transaction = async (work, options) => {
      this.#note('BEGIN');
      const own = [];
      if (inBackground.getStore() !== true) this.#transactions.push(own);
      const result = await transaction((open) => work(this.#watch(open, own)), options);
      this.#note('COMMIT');
      return result;
    };
  }

  /** Runs `requests`, and returns their result with the names of the statements that were sent outside the background meanwhile, also by transaction. */
  async of(requests) {
    [this.#statements, this.#transactions, this.#announcementCount] = [[], [], 0];
    const result = await requests();
    const statements = [...this.#statements];
    return {
      result,
      statements,
      transactions: [...this.#transactions],
      announcementCount: this.#announcementCount,
      commitCount: statements.filter((name) => name === 'COMMIT').length,
    };
  }

  stop() {
    WakeLoop.prototype.wake = this.#wake;
    TaskNotifier.prototype.notify = this.#announce;
    this.#inBackground.disable();
  }

  #watch(runner, own?) {
    const run = runner.run.bind(runner);
    runner.run = (statement, ...more) => {
      this.#note(statement.name);
      own?.push(statement.name);
      return run(statement, ...more);
    };
    return runner;
  }

  #note(name) {
    if (this.#inBackground.getStore() !== true) this.#statements.push(name);
  }
}
