/** Chooses the test files that fit into the time of `npm test` or `npm run test:fast`. */

export interface Budget {
  /** The sum of the files' costs. Compiling and starting the test processes come on top. */
  readonly seconds: number;
  /** These files run whatever they cost. */
  readonly essential: readonly string[];
  /** A file whose path contains one of these guards money, data or access. */
  readonly risky?: readonly string[];
}

/** A file that guards money, data or access is worth this many others of the same cost. */
const RISK_WEIGHT = 15;

/** Five minutes on two cores are about 550 s of CPU time. The recorded costs are those of the costlier setup, and add up to more. */
export const DEFAULT_BUDGET: Budget = {
  seconds: 850,
  essential: [
    'test/e2e/tutorial.test.ts',
    'test/fault/kill-once.test.ts',
    // These try every route for access and for hidden values.
    'test/api/identity/roles.test.ts',
    'test/api/tenants/sealed.test.ts',
    'test/api/hidden/routes.test.ts',
  ],
  risky: [
    // Money: work is done once, undone once, and never forgotten.
    'test/contracts/',
    'test/tasks/endings',
    'test/runs/debounce',
    'test/runs/keys',
    'test/send/send',
    'test/fuzz/simulation',
    'test/definitions/flows/program',
    'saga',
    'blocked-r',
    // Data: it survives an upgrade, and goes only when it should.
    'test/erasure/',
    'test/golden/',
    'test/release/way-back',
    'test/store/encryption/at-rest',
    'retention',
    // Access.
    'test/api/identity/',
    'test/api/hidden/',
    'test/api/tenants/same-keys',
    'test/api/user-tasks/access',
    'test/runs/access',
    'test/perimeter/channel-auth',
  ],
};

/** One minute on two cores is about 110 s of CPU time. */
export const FAST_BUDGET: Budget = { seconds: 70, essential: [] };

/** Every other folder of tests stands for a part of the source. */
const CROSS_CUTTING = /^test\/(?:e2e|fault|fuzz|public|release|soak|support)\//;

/** Sub-folders count by themselves only where they mirror the source. Those of `test/api` mostly name features. */
const folderOf = (file: string) =>
  /^test\/(?:(?:channels|definitions)\/|api\/(?=camunda|rest|weave))?[^/]+\//.exec(file)?.[0];

export interface Candidate {
  readonly file: string;
  readonly seconds: number;
  /** Some or all of its tests need a server, a program or data that a fresh clone lacks. */
  readonly hasNeeds: boolean;
}

/** Takes the essential files and one file of each folder, and then the files that give most for their cost, until the budget is spent. */
export function selectFiles(candidates: readonly Candidate[], budget: Budget): Set<string> {
  const byCost = candidates.toSorted((one, other) => one.seconds - other.seconds);
  const chosen = new Set(byCost.filter(({ file }) => budget.essential.includes(file)));
  const folders = new Set([...chosen].map(({ file }) => folderOf(file)));
  for (const candidate of byCost.toSorted((one, other) => Number(one.hasNeeds) - Number(other.hasNeeds))) {
    const folder = folderOf(candidate.file);
    if (!folders.has(folder) && !CROSS_CUTTING.test(candidate.file)) chosen.add(candidate);
    folders.add(folder);
  }
  let spentSeconds = [...chosen].reduce((sum, { seconds }) => sum + seconds, 0);
  const weighted = ({ file, seconds }: Candidate) =>
    budget.risky?.some((part) => file.includes(part)) ? seconds / RISK_WEIGHT : seconds;
  const rest = byCost.filter((each) => !chosen.has(each));
  for (const candidate of rest.toSorted((one, other) => weighted(one) - weighted(other))) {
    spentSeconds += candidate.seconds;
    if (spentSeconds > budget.seconds) break;
    chosen.add(candidate);
  }
  return new Set([...chosen].map(({ file }) => file));
}
