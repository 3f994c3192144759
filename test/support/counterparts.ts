/** Finds the programs that `test/system/counterparts/install.sh` has installed. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isFullRun } from './full-run.ts';
import { isCompiled } from './program.ts';

/** Compiled tests run in .cache/compiled. */
export const counterpartFolder = (name: string) =>
  resolve(isCompiled ? '..' : '.cache', 'counterparts', name);

export const hasCounterpart = (name: string) => existsSync(join(counterpartFolder(name), 'installed'));

/** Returns Java's options for a program on these libraries. A short life does not repay the optimising compiler or the verifier. */
export function javaOptions(name: string): string[] {
  const libraries = join(counterpartFolder(name), 'lib/*');
  return [
    '-XX:TieredStopAtLevel=1',
    '-XX:+UseSerialGC',
    '-XX:-UsePerfData',
    '-Xverify:none',
    '-Xms128m',
    '-Xmx768m',
    '-Dfile.encoding=UTF-8',
    '-cp',
    libraries,
  ];
}

/** Only a full run tries these. */
export const hasCamundaClients =
  isFullRun &&
  ['camunda7-java', 'camunda7-python', 'camunda8-java', 'camunda8-python-9', 'camunda8-python-10'].every(
    hasCounterpart,
  );

export const hasGenerators = ['oapi-codegen', 'openapi-generator', 'openapi-typescript'].every(
  hasCounterpart,
);
