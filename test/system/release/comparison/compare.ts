/** Takes the same actions on two builds, and compares after each what workers, senders, clerks and viewers see. */
import { acceptedDifferences } from './accepted.ts';
import { BuildRun } from './build-run.ts';
import { changesBetween, type Change } from './changes.ts';
import { leaksBetween, onlyHides } from './leaks.ts';
import { generators, type Subject } from './subjects.ts';

const MAX_REPORTED_CHANGES = 12;

export interface Difference {
  readonly subject: Subject;
  /** These actions were taken. The builds differ after the last. */
  readonly actions: readonly (readonly unknown[])[];
  /** The keys under which `older` and `newer` differ, such as `calls` or `replies`. */
  readonly aspects: readonly string[];
  readonly changes: readonly Change[];
  /** The newer build shows more of a secret, at the places in `changes`. */
  readonly isLeak?: true;
  readonly older: object;
  readonly newer: object;
}

export class Comparison {
  /** `refused` counts the packages that the older build does not take, about which it has promised nothing. */
  readonly counts = { same: 0, refused: 0, accepted: 0, actions: 0, calls: 0, replies: 0, incidents: 0 };
  readonly #older;
  readonly #newer;
  readonly #aspects: readonly string[] | undefined;

  /** @param aspects Only these are compared. Default: all. */
  constructor(older, newer, aspects?: readonly string[]) {
    this.#aspects = aspects;
    this.#older = older;
    this.#newer = newer;
  }

  /** Compares generated subjects, and yields a report of each difference that is not accepted. */
  async *search(kind: keyof typeof generators, { seed, count, from = 0 }): AsyncIterable<string> {
    for (let index = from; index < from + count; index += 1) {
      const subject = await generators[kind](`${seed}-${index}`, this.#older);
      const report = subject && (await this.judge(subject));
      if (report !== null) yield `${kind} ${index} of seed ${seed}, ${report}`;
    }
  }

  /** Returns a report of the subject's first difference, or null if it has none or that one is accepted. */
  async judge(subject: Subject): Promise<string | null> {
    const difference = await this.firstDifference(subject);
    if (difference === null) return null;
    if (this.reasonFor(difference) === undefined) return this.#report(difference);
    this.counts.accepted += 1;
    return null;
  }

  reasonFor(difference: Difference): string | undefined {
    if (difference.isLeak) return undefined;
    return acceptedDifferences[this.#older.version]?.find(({ matches }) => matches(difference))?.reason;
  }

  #differenceOf(subject: Subject, actions, older, newer): Difference | null {
    const changes = Object.keys(older)
      .filter((aspect) => this.#aspects?.includes(aspect) ?? true)
      .flatMap((aspect) => changesBetween(older[aspect], newer[aspect], aspect))
      .filter((change) => subject.secrets === undefined || !onlyHides(change, subject.secrets));
    return differenceWith(changes, { subject, actions, older, newer });
  }

  /** The runs go separate ways after a difference, so from there on only their secrets are compared. A leak takes precedence. */
  async firstDifference(subject: Subject): Promise<Difference | null> {
    const runs = [];
    try {
      for (const build of [this.#older, this.#newer]) runs.push(await BuildRun.start(build, subject));
      const [older, newer] = await Promise.all(
        runs.map(async (run) => ({ isDeployed: (await run.deploy()) !== null })),
      );
      if (older.isDeployed && newer.isDeployed) return await this.#play(subject, runs);
      if (older.isDeployed) return this.#differenceOf(subject, [], older, newer);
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
    let first: Difference | null = null;
    for (const action of allActions(subject, runs[0], this.#aspects)) {
      actions.push(action);
      const [older, newer] = await Promise.all(runs.map((run) => run.act(action).then(() => run.observe())));
      const leaks = subject.secrets === undefined ? [] : leaksBetween(older, newer, subject.secrets);
      if (leaks.length > 0)
        return { ...differenceWith(leaks, { subject, actions, older, newer }), isLeak: true };
      first ??= this.#differenceOf(subject, actions, older, newer);
      if (first !== null && subject.secrets === undefined) break;
      counts.calls += older.calls.handedOut.length;
      for (const incident of older.incidents) incidents.add(incident);
      for (const [index, { reply }] of older.replies.entries()) if (reply !== undefined) replies.add(index);
    }
    if (first !== null) return first;
    counts.same += 1;
    counts.actions += actions.length;
    counts.incidents += incidents.size;
    counts.replies += replies.size;
    return null;
  }

  #report({ subject, actions, changes, isLeak }: Difference): string {
    return [
      subject.text,
      ...actions.map((action) => `  ${JSON.stringify(action)}`),
      ...(isLeak ? [`${this.#newer.version} shows more of a secret than ${this.#older.version}:`] : []),
      ...changes
        .slice(0, MAX_REPORTED_CHANGES)
        .flatMap(({ path, older, newer }) => [
          `${path} of ${this.#older.version}: ${JSON.stringify(older)}`,
          `${path} of ${this.#newer.version}: ${JSON.stringify(newer)}`,
        ]),
    ].join('\n');
  }
}

function differenceWith(changes: readonly Change[], { actions, ...seen }): Difference | null {
  const aspects = [...new Set(changes.map(({ path }) => path.split('.')[0]))];
  return changes.length === 0 ? null : { ...seen, actions: [...actions], aspects, changes };
}

function* allActions(subject: Subject, run: BuildRun, aspects?: readonly string[]) {
  yield* subject.actionsFor(run);
  yield ['collectReplies'];
  // Release 0.4.0 has no stream of events.
  if (aspects?.includes('records') ?? true) yield ['readRecords'];
}
