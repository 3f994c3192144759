/**
 * The test command: `npm test -- [part of a path...] [options]`. Its last line is `N passed, N failed`, and it fails when
 * anything failed, was skipped or did not run at all. With SUTRA_TEST_DATABASE_URL, database tests run on that server too.
 * Unless its arguments choose files, it runs those of essential.txt.
 *
 *   --all                     every file
 *   --in LIST, --not-in LIST  only the files that are, or are not, in the list `essential`, `both-platforms` or `full-only`
 *   --full                    adds what only a release needs: all inputs of properties, upgrades from every release, a process for each command
 *   --times                   lists the CPU time of every file, not only of the costliest ten
 *   --tier fast|db|slow       only that tier (support/tiers.ts)
 *   --embedded a,b|none       only paths that contain one of these run on the embedded database; the rest on the server alone
 *   --source                  runs the TypeScript sources instead of a compiled copy
 *   --require postgresql,...  fails unless these parts, or `all`, ran (support/evidence.ts)
 *   --excuse corpus,...       takes these parts out of --require
 *   --concurrency 3           test processes at a time; by default one more than there are processors, and at most 8
 *   --timeout PT10M           for one test
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { hasPython } from './python/python.ts';
import { hasServer, readArguments } from './support/arguments.ts';
import type { Arguments } from './support/arguments.ts';
import { hasBrowser } from './support/browser.ts';
import { runCompiled } from './support/compiled-copy.ts';
import { hasCorpus } from './support/corpus.ts';
import { hasCamundaClients, hasCounterpart, hasGenerators } from './support/counterparts.ts';
import { hasCurl } from './support/curl.ts';
import { withSourcePlaces } from './support/engine-bundle.ts';
import { EVIDENCE_VARIABLE, evidenceParts } from './support/evidence.ts';
import { allTestFiles, readList } from './support/file-lists.ts';
import { groupsOf } from './support/groups.ts';
import type { Group } from './support/groups.ts';
import { hasBroker } from './support/own-brokers.ts';
import { hasKafka } from './support/own-kafka.ts';
import { hasKeycloak } from './support/own-keycloak.ts';
import { canMountDisks, hasNginx, hasPgBouncer, hasServerPrograms } from './support/own-servers.ts';
import { isCompiled } from './support/program.ts';
import { runFiles } from './support/run-files.ts';
import type { Failure, FilesResult } from './support/run-files.ts';
import { tierFinder } from './support/tiers.ts';
import { hasPatroni } from './system/counterparts/own-patroni.ts';
import { hasRelease, hasReleases, releases } from './system/release/release-build.ts';

const ROOT_DIR = fileURLToPath(new URL('..', import.meta.url));
/** Loading the sources and starting an embedded database take some seconds on a busy machine. */
const IDLE_TIMEOUT_MS = 90_000;
/** While no group of files ends, a line this often shows that the run is alive. */
const PROGRESS_INTERVAL_MS = 15_000;
const COSTLIEST_SHOWN = 10;

const tierOf = tierFinder(ROOT_DIR);

function chooseFiles({ patterns, tier, within, without }: Arguments): string[] {
  const [wanted, unwanted] = [within.map(readList), without.map(readList)];
  return allTestFiles()
    .filter((file) => patterns.length === 0 || patterns.some((pattern) => file.includes(pattern)))
    .filter((file) => wanted.every((list) => list.has(file)) && !unwanted.some((list) => list.has(file)))
    .filter((file) => tier === null || tierOf(file) === tier);
}

async function runAll(
  files: readonly string[],
  options: Arguments,
  evidenceFile: string,
): Promise<FilesResult[]> {
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => interrupt.abort());
  }
  const results: FilesResult[] = [];
  const groups = groupsOf(
    files,
    tierOf,
    (file) => options.embedded?.some((part) => file.includes(part)) ?? true,
    options.concurrency,
  );
  const active = new Map<Group, string>();
  const startedAt = performance.now();
  let passedCount = 0;
  let begunCount = 0;
  const progress = setInterval(() => {
    const names = [...active.values()];
    const elapsed = seconds(performance.now() - startedAt);
    console.log(
      `...     file ${begunCount} of ${files.length}, ${passedCount} passed after ${elapsed}; running ${names.join(', ')}`,
    );
  }, PROGRESS_INTERVAL_MS);
  console.log(
    `running ${files.length} files in ${groups.length} groups, up to ${options.concurrency} at a time`,
  );
  const run = async (group: Group): Promise<void> => {
    active.set(group, group.name);
    const result = await runFiles(group.files, {
      env: {
        ...process.env,
        [EVIDENCE_VARIABLE]: evidenceFile,
        SUTRA_TEST_SERVER_ONLY: String(!group.isEmbedded),
        SUTRA_TEST_FULL: String(options.isFull),
      },
      onFile: (file) => {
        begunCount += 1;
        active.set(group, file);
      },
      onPass: () => (passedCount += 1),
      testTimeoutMs: options.testTimeoutMs,
      idleTimeoutMs: IDLE_TIMEOUT_MS,
      signal: interrupt.signal,
      mayBeEmpty: (file) => needsOf(file, options).some((isMet) => !isMet()),
      onFailure: (failure) => printFailure(failure, group, options),
    });
    active.delete(group);
    progress.refresh();
    results.push(result);
    printResult(result, `[${results.length}/${groups.length}] ${nameOf(group)}`);
  };
  const running = new Map<Promise<unknown>, number>();
  const takenCount = (): number => [...running.values()].reduce((sum, count) => sum + count, 0);
  for (const group of groups) {
    const { placeCount } = group;
    while (running.size > 0 && takenCount() + placeCount > options.concurrency)
      await Promise.race(running.keys());
    if (interrupt.signal.aborted) break;
    const ended: Promise<unknown> = run(group).finally(() => running.delete(ended));
    running.set(ended, placeCount);
  }
  await Promise.all(running.keys());
  clearInterval(progress);
  return results;
}

/** Returns a check for each server, program or data set that the file asks for. Without one of them, it may have no tests. */
function needsOf(file: string, { isFull }: Arguments): (() => boolean)[] {
  const source = readFileSync(join(ROOT_DIR, file), 'utf8');
  const guards = {
    'postgresqlOnly(': hasServer,
    'if (hasCorpus)': hasCorpus,
    'if (hasReleases': hasReleases,
    'hasRelease(version)': hasReleases,
    ...Object.fromEntries(
      releases.map(({ version }) => [`hasRelease('${version}')`, hasRelease(version, isFull)]),
    ),
    'if (hasPython)': hasPython,
    hasBrowser,
    hasCurl,
    hasKeycloak: hasKeycloak && isFull,
    hasNginx,
    hasPatroni: hasPatroni && isFull,
    hasPgBouncer,
    hasServerPrograms,
    'hasBroker(': hasBroker('nats'),
    hasKafka,
    hasCamundaClients,
    hasGenerators: hasGenerators && isFull,
    "hasCounterpart('java-worker')": hasCounterpart('java-worker'),
  };
  const needs = Object.entries(guards)
    .filter(([text]) => source.includes(text))
    .map(
      ([, isThere]) =>
        () =>
          isThere,
    );
  return source.includes('canMountDisks') ? [...needs, canMountDisks] : needs;
}

function printFailure({ file, test, reason }: Failure, { isEmbedded }: Group, options: Arguments): void {
  const words = ['npm test --', file];
  const seed = process.env['SUTRA_TEST_SEED'];
  if (seed !== undefined) words.unshift(`SUTRA_TEST_SEED=${seed}`);
  if (!isEmbedded) words.push('--embedded none');
  if (options.isFull) words.push('--full');
  if (options.isFromSource) words.push('--source');
  const condition = hasServer ? ', with SUTRA_TEST_DATABASE_URL set' : '';
  console.log(
    `\nFAILED ${file}: ${test}\n${indent(withSourcePlaces(reason))}\n  to repeat it${condition}: ${words.join(' ')}\n`,
  );
}

function printResult(result: FilesResult, name: string): void {
  const { passedCount, failures, durationMs, cpuMs, output } = result;
  const took = `${seconds(durationMs)} (${seconds(cpuMs)})`;
  if (failures.length === 0) {
    console.log(`ok      ${name}: ${passedCount} passed, ${took}`);
    return;
  }
  console.log(`FAILED  ${name}: ${passedCount} passed, ${failures.length} failed, ${took}`);
  if (output.trim() !== '') {
    console.log(`  it printed:\n${indent(output.trimEnd())}`);
  }
}

function nameOf({ name, files }: Group): string {
  return files.length === 1 ? files.join() : `${name}, ${files[0] ?? ''} to ${files.at(-1) ?? ''}`;
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

function indent(text: string): string {
  return text.replaceAll(/^/gm, '    ');
}

function printTimes(results: readonly FilesResult[], count: number): void {
  console.log('\nthe costliest files, with their duration and (CPU time):');
  const costliest = results
    .flatMap(({ costs }) => costs)
    .sort((one, other) => other.cpuMs - one.cpuMs)
    .slice(0, count);
  for (const { file, durationMs, cpuMs } of costliest) {
    console.log(`  ${seconds(durationMs).padStart(9)} (${seconds(cpuMs)})  ${file}`);
  }
}

function printSummary(results: readonly FilesResult[], ran: readonly string[]): void {
  const cpuMs = results.reduce((sum, result) => sum + result.cpuMs, 0);
  const count = `${results.flatMap(({ files }) => files).length} of ${allTestFiles().length}`;
  console.log(
    `\n${count} test files ran in ${seconds(performance.now())}, with ${seconds(cpuMs)} of CPU time.`,
  );
  const others = evidenceParts.filter((part) => !ran.includes(part));
  if (others.length === 0) return;
  console.log(`Not run: ${others.join(', ')}.`);
  console.log('`.ci/run --full` runs every file, and starts the servers that they need.');
}

async function main(): Promise<void> {
  const options = readArguments();
  const files = chooseFiles(options);
  if (!isCompiled && !options.isFromSource && files.length > 0) {
    const needsBuild = files.some((file) => tierOf(file) === 'slow');
    process.exitCode = await runCompiled(process.argv.slice(2), needsBuild);
    return;
  }
  const dir = mkdtempSync(join(tmpdir(), 'sutra-test-'));
  const evidenceFile = join(dir, 'evidence');
  try {
    const results = await runAll(files, options, evidenceFile);
    const written = readFileSync(evidenceFile, { encoding: 'utf8', flag: 'a+' }).split('\n');
    const ran = evidenceParts.filter((part) => written.includes(part));
    const ranCount = results.flatMap((result) => result.files).length;
    const failures = [
      ...results.flatMap(({ failures: those }) => those.map(({ file, test }) => `${file}: ${test}`)),
      ...options.required
        .filter((part) => !ran.includes(part))
        .map((part) => `the part ${part} was required and did not run`),
      ...(files.length === 0 ? ['no test file matches'] : []),
      ...(ranCount < files.length ? [`${files.length - ranCount} files did not run`] : []),
    ];
    if (files.length > 1) printTimes(results, options.showsTimes ? Infinity : COSTLIEST_SHOWN);
    printSummary(results, ran);
    if (failures.length > 0)
      console.log(`\nfailed:\n${failures.map((failure) => `  ${failure}`).join('\n')}`);
    const passedCount = results.reduce((sum, result) => sum + result.passedCount, 0);
    console.log(`\n${passedCount} passed, ${failures.length} failed`);
    process.exitCode = failures.length === 0 && passedCount > 0 ? 0 : 1;
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

await main();
