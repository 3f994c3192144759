import type { PackageFile } from '../../data/package-file.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';
import { isFlowPath } from '../standard-names.ts';

export function flowFilesOf(files: readonly PackageFile[]): readonly PackageFile[] {
  return files.filter(({ path }) => isFlowPath(path));
}

/** Collects the strings that the flows have as values without `=`. */
export function textsInFlows(files: readonly PackageFile[]): ReadonlySet<string> {
  return new Set(
    flowFilesOf(files).flatMap((file) => readFlow(file).flow?.texts?.map(({ text }) => text) ?? []),
  );
}
