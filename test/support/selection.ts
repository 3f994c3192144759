/** Chooses the test files that fit into the time of `npm test` or `npm run test:fast`. */

export interface Budget {
  /** The sum of the files' costs. Compiling and starting the test processes come on top. */
  readonly seconds: number;
  /** These files run whatever they cost. */
  readonly essential: readonly string[];
}

/** Five minutes on two cores are about 550 s of CPU time. */
export const DEFAULT_BUDGET: Budget = {
  seconds: 450,
  essential: [
    'test/e2e/tutorial.test.ts',
    'test/fault/kill-once.test.ts',
    // These try every route for access and for hidden values.
    'test/api/identity/roles.test.ts',
    'test/api/tenants/sealed.test.ts',
    'test/api/hidden/routes.test.ts',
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

/** Takes the essential files and one file of each folder, and then the cheapest files until the budget is spent. */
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
  for (const candidate of byCost.filter((each) => !chosen.has(each))) {
    spentSeconds += candidate.seconds;
    if (spentSeconds > budget.seconds) break;
    chosen.add(candidate);
  }
  return new Set([...chosen].map(({ file }) => file));
}
