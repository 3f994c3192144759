/** Refuses a new package whose models and schemas would not fit into the heap while they are compiled. */
import type { Finding } from '../../base/engine-error.ts';
import { heapLimits } from '../../base/heap-limits.ts';
import type { PackageFile } from '../model/package-model.ts';

/** The time or memory for a byte of a file, relative to XML, by folder. Measured on the densest files of each format. */
const FOLDER_WEIGHTS: Readonly<Record<string, number>> = { bpmn: 1, rules: 1, flows: 8, schemas: 8 };
/** Even the shortest file counts as so many bytes. */
const MIN_FILE_BYTES = 512;

/** @param files those that the compiler reads */
export function compileSizeError(files: readonly PackageFile[]): Finding | null {
  let size = 0;
  for (const { path, content } of files) {
    const [folder = ''] = path.split('/');
    size += (FOLDER_WEIGHTS[folder] ?? 0) * Math.max(content.byteLength, MIN_FILE_BYTES);
  }
  if (size <= heapLimits.packageBytes) return null;
  const message = `The models and schemas have ${size} bytes, with flows and schemas counted 8 times; the limit for this heap is ${heapLimits.packageBytes}. Split the package, or raise --max-old-space-size.`;
  return { code: 'SUTRA.PACKAGE.TOO_LARGE', severity: 'error', message, place: {} };
}
