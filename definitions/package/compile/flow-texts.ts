import type { PackageFile } from '../../data/package-file.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';

export function flowFilesOf(files: readonly PackageFile[]): readonly PackageFile[] {
  return files.filter(({ path }) => /^flows\/.*\.ya?ml$/.test(path));
}

/** Collects the strings that the flows have as values without `=`. */
export function textsInFlows(files: readonly PackageFile[]): ReadonlySet<string> {
  return new Set(
    flowFilesOf(files).flatMap((file) => readFlow(file).flow?.texts?.map(({ text }) => text) ?? []),
  );
}
