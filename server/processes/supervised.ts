/** The code that runs in each child process of `supervisor.ts`. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { LiveSettings } from '../../config/ceilings.ts';
import type { ProcessReports, Question, Siblings } from '../../engine/ports/siblings.ts';
import type { RunningEngine } from '../engine.ts';
import type { EngineHost } from './engine-host.ts';
import type { ToProcess, ToSupervisor } from './messages.ts';

/** Gets the settings from the supervisor, starts an engine with them, and serves until a signal. */
export async function joinSupervisor(start: (host: EngineHost) => Promise<RunningEngine>): Promise<void> {
  // Only the supervisor reloads the settings, but a terminal or a service manager may send SIGHUP to all processes.
  process.on('SIGHUP', () => {});
  const link = new SupervisorLink();
  // After the start, the channel no longer keeps the process alive, so it exits if its engine fails or stops.
  const engine = await start({ live: await link.live, siblings: link }).finally(() =>
    process.channel?.unref(),
  );
  // A signal may come twice, from the terminal and from the supervisor. Only the supervisor exits at once on a second one.
  for (const signal of ['SIGTERM', 'SIGINT']) {
    process.on(signal, () => {
      send({ kind: 'stopping' });
      void engine.stop(signal).then(({ unfinished }) => process.exit(unfinished.length === 0 ? 0 : 1));
    });
  }
  send({ kind: 'ready', url: engine.url });
}

class SupervisorLink implements Siblings {
  readonly live: Promise<LiveSettings>;
  readonly #reporters = new Map<Question, () => Promise<unknown>>();
  readonly #waiting = new Map<Question, ((reports: readonly unknown[]) => void)[]>();

  constructor() {
    this.live = new Promise((resolve) => {
      let live: LiveSettings | undefined;
      process.on('message', (message: ToProcess) => {
        if (message.kind === 'start') resolve((live = new LiveSettings(message.state)));
        // A reload that comes before the start is already included in the start's settings.
        else if (message.kind === 'reload') live?.apply(message.reload);
        else this.#receive(message);
      });
    });
    send({ kind: 'hello' });
  }

  answer(question: Question, report: () => Promise<unknown>): void {
    this.#reporters.set(question, report);
  }

  ask<Asked extends Question>(question: Asked): Promise<readonly (ProcessReports[Asked] | null)[]> {
    return new Promise((resolve) => {
      const waiting = getOrAdd(this.#waiting, question, () => []);
      waiting.push((reports) => resolve(reports as readonly (ProcessReports[Asked] | null)[]));
      if (waiting.length === 1) send({ kind: 'ask', question });
    });
  }

  #receive(message: Exclude<ToProcess, { kind: 'start' | 'reload' }>): void {
    switch (message.kind) {
      case 'ping':
        return send({ kind: 'pong' });
      case 'reports':
        for (const resolve of this.#waiting.get(message.question)?.splice(0) ?? []) resolve(message.reports);
        return;
      case 'question': {
        const reply = (report: unknown): void => send({ kind: 'report', id: message.id, report });
        void this.#reporters
          .get(message.question)?.()
          .then(reply, () => reply(null));
      }
    }
  }
}

function send(message: ToSupervisor): void {
  // Without a supervisor, this process is about to end.
  process.send?.(message, () => {});
}
