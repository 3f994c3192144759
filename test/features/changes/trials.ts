/** Chooses trials by a seed, and judges them. */
import { Random } from '../../system/fuzz/random.ts';
import { COURSES } from './judge.ts';
import { CHANGES, TRAITS } from './versions.ts';

/** A trial spends much of its time waiting for a version to retire. */
const AT_ONCE = 6;

/** Returns the trial of one change to a package that has the usual value of every trait that `others` does not name. */
export function plainTrial({ name, from, to, title, isSafe }, course, others = {}) {
  return {
    title,
    isSafe,
    course,
    before: { ...others, [name]: from },
    after: { ...others, [name]: to },
  };
}

/** Returns a change to a random package. Safe changes come with it, because they must neither hide a finding nor cause one. */
export function randomTrial(seed, index, changes = CHANGES) {
  const random = new Random(seed, index, 'trial');
  const pickFrom = (list) => {
    const name = random.pick([...new Set(list.map((change) => change.name))]);
    return random.pick(list.filter((change) => change.name === name));
  };
  const trial = plainTrial(pickFrom(changes), random.pick(COURSES));
  const add = ({ name, from, to }) => {
    trial.before[name] ??= from;
    trial.after[name] ??= to;
  };
  for (let count = random.below(4); count > 0; count -= 1)
    add(pickFrom(CHANGES.filter(({ isSafe }) => isSafe)));
  for (const [name, { values }] of Object.entries(TRAITS)) {
    const value = random.pick(Object.keys(values));
    if (random.chance(0.2)) add({ name, from: value, to: value });
  }
  return trial;
}

/** Returns the number of each kind of outcome, and a report of each trial that breaks the law. */
export async function campaign(judge, trials, onResult = () => {}) {
  const counts = {};
  const reports = [];
  const queue = trials.values();
  const work = async () => {
    for (const trial of queue) {
      const { kind, faults } = await judge
        .judge(trial)
        .catch((error) => ({ kind: 'failed', faults: [error.stack] }));
      counts[kind] = (counts[kind] ?? 0) + 1;
      if (faults.length > 0) reports.push({ ...trial, faults });
      onResult(trial, kind, faults);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  return { counts, reports };
}
