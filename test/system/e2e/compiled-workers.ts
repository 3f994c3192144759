/** Builds the Go and Java workers of a folder like `examples/workers`. Each build returns the command that starts its worker. */
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { counterpartFolder, hasCounterpart } from '../../support/counterparts.ts';
import { isInstalled } from './worker-process.ts';

const execute = promisify(execFile);

async function buildGo(workers: string, built: string) {
  const options = { cwd: join(workers, 'go'), env: { HOME: built, ...process.env, CGO_ENABLED: '0' } };
  await execute('go', ['build', '-buildvcs=false', '-o', join(built, 'worker')], options);
  return [join(built, 'worker')];
}

async function buildJava(workers: string, built: string) {
  const cwd = join(workers, 'java/src/main/java/example');
  const path = [built, join(counterpartFolder('java-worker'), 'lib/*')].join(delimiter);
  await execute('javac', ['-J-XX:TieredStopAtLevel=1', '-cp', path, '-d', built, ...readdirSync(cwd)], {
    cwd,
  });
  return ['java', '-XX:TieredStopAtLevel=1', '-cp', path, 'example.Main'];
}

/** The languages that this machine can build. */
export const languages = [
  { part: 'go-worker', canRun: isInstalled('go'), build: buildGo, exitCode: 0 },
  // A JVM reports SIGTERM in its exit code even after a clean stop.
  { part: 'java-worker', canRun: hasCounterpart('java-worker'), build: buildJava, exitCode: 143 },
].filter(({ canRun }) => canRun);
