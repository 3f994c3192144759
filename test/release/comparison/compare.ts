/** Takes the same actions on two builds, and compares after each what workers, senders and operators have seen. */
import { isDeepStrictEqual } from 'node:util';
import { acceptedDifferences } from './accepted.ts';
import { BuildRun } from './build-run.ts';
import { generators, type Subject } from './subjects.ts';

export interface Difference {
  readonly subject: Subject;
  /** These actions were taken. The builds differ after the last. */
  readonly actions: readonly (readonly unknown[])[];
  /** The keys under which `older` and `newer` differ, such as `calls` or `replies`. */
  readonly aspects: readonly string[];
  readonly older: object;
  readonly newer: object;
}

export class Comparison {
  /** `refused` counts the packages that the older build does not take, about which it has promised nothing. */
  readonly counts = { same: 0, refused: 0, accepted: 0, actions: 0, calls: 0, replies: 0, incidents: 0 };
  readonly #older;
  readonly #newer;

  constructor(older, newer) {
    this.#older = older;
    this.#newer = newer;
  }

  /** Compares generated subjects, and yields a report of each difference that is not accepted. */
  async *search(kind: keyof typeof generators, { seed, count, from = 0 }): AsyncIterable<string> {
    for (let index = from; index < from + count; index += 1) {
      const subject = await generators[kind](`${seed}-${index}`, this.#older.edition);
      const difference = subject && (await this.firstDifference(subject));
      if (difference === null) continue;
      if (this.reasonFor(difference) !== undefined) this.counts.accepted += 1;
      else yield `${kind} ${index} of seed ${seed}, ${this.#report(difference)}`;
    }
  }

  reasonFor(difference: Difference): string | undefined {
    return this.#lineFor(difference)?.reason;
  }

  #lineFor(difference: Difference) {
    return acceptedDifferences[this.#older.version]?.find(({ matches }) => matches(difference));
  }

  /** The runs go separate ways after a difference, so the comparison ends there. */
  async firstDifference(subject: Subject): Promise<Difference | null> {
    const runs = [];
    try {
      for (const build of [this.#older, this.#newer]) runs.push(await BuildRun.start(build, subject));
      const [older, newer] = await Promise.all(
        runs.map(async (run) => ({ isDeployed: (await run.deploy()) !== null })),
      );
      if (older.isDeployed && newer.isDeployed) return await this.#play(subject, runs);
      if (older.isDeployed) return { subject, actions: [], aspects: ['isDeployed'], older, newer };
      this.counts.refused += 1;
      return null;
    } finally {
      await Promise.all(runs.map((run) => run.stop()));
    }
  }

  async #play(subject: Subject, runs: readonly BuildRun[]): Promise<Difference | null> {
    const { counts } = this;
    const actions = [];
    const [incidents, replies] = [new Set(), new Set()];
    for (const action of allActions(subject, runs[0])) {
      actions.push(action);
      const [older, newer] = await Promise.all(runs.map((run) => run.act(action).then(() => run.observe())));
      const aspects = Object.keys(older).filter(
        (key) =>
          !isDeepStrictEqual(older[key], newer[key]) &&
          !this.#lineFor({ subject, actions, aspects: [key], older, newer })?.isOnlyShown,
      );
      if (aspects.length > 0) return { subject, actions, aspects, older, newer };
      counts.calls += older.calls.handedOut.length;
      for (const incident of older.incidents) incidents.add(incident);
      for (const [index, { reply }] of older.replies.entries()) if (reply !== undefined) replies.add(index);
    }
    counts.same += 1;
    counts.actions += actions.length;
    counts.incidents += incidents.size;
    counts.replies += replies.size;
    return null;
  }

  #report({ subject, actions, aspects, older, newer }: Difference): string {
    return [
      subject.text,
      ...actions.map((action) => `  ${JSON.stringify(action)}`),
      ...aspects.flatMap((aspect) => [
        `${aspect} of ${this.#older.version}: ${JSON.stringify(older[aspect])}`,
        `${aspect} of ${this.#newer.version}: ${JSON.stringify(newer[aspect])}`,
      ]),
    ].join('\n');
  }
}

function* allActions(subject: Subject, run: BuildRun) {
  yield* subject.actionsFor(run);
  yield ['collectReplies'];
}
