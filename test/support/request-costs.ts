/** Tells the statements that requests cause from those of the engine's background loops, which may run at any moment. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { WakeLoop } from '../../base/wake-loop.ts';

/** Create it before the engine starts, so that it sees every pass of a loop begin. It only watches, and changes no call. */
export class RequestCosts {
  #inLoop = new AsyncLocalStorage();
  #wake = Reflect.get(WakeLoop.prototype, 'wake');
  #statements = [];
  #transactions = [];

  constructor(database) {
    const [inLoop, wake] = [this.#inLoop, this.#wake];
    WakeLoop.prototype.wake = function () {
      inLoop.run(true, () => wake.call(this));
    };
    this.#watch(database);
    const transaction = database.transaction.bind(database);
    database.transaction = async (work, options) => {
      this.#note('BEGIN');
      const own = [];
      if (inLoop.getStore() !== true) this.#transactions.push(own);
      const result = await transaction((open) => work(this.#watch(open, own)), options);
      this.#note('COMMIT');
      return result;
    };
  }

  /** Runs `requests`, and returns their result with the names of the statements that were sent outside the loops meanwhile, also by transaction. */
  async of(requests) {
    [this.#statements, this.#transactions] = [[], []];
    const result = await requests();
    const statements = [...this.#statements];
    return {
      result,
      statements,
      transactions: [...this.#transactions],
      commitCount: statements.filter((name) => name === 'COMMIT').length,
    };
  }

  stop() {
    WakeLoop.prototype.wake = this.#wake;
    this.#inLoop.disable();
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
    if (this.#inLoop.getStore() !== true) this.#statements.push(name);
  }
}
