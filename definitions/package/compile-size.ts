/** Refuses a new package whose models and schemas would not fit into the heap while they are compiled. */
import { heapLimits, watchHeap } from '../../base/heap-limits.ts';
import type { Steps } from '../../base/steps.ts';
import type { PackageFile } from '../model/package-model.ts';
import type { CompiledPackage } from './package.ts';

/** The time or memory for a byte of a file, relative to XML, by folder. Measured on the densest files of each format. */
const FOLDER_WEIGHTS: Readonly<Record<string, number>> = { bpmn: 1, rules: 1, flows: 8, schemas: 8 };
/** Even the shortest file counts as this many bytes. */
const MIN_FILE_BYTES = 512;

/** A schema is compiled in one step, which takes up to this many bytes for each of its keys. */
const SCHEMA_KEY_BYTES = 2_048;

/**
 * Runs the compilation, and stops if the package proves too large. A model's memory depends too much on its content to be
 * estimated, so the heap itself is watched.
 * @param files the files that the compiler reads
 */
export function* withinHeap(
  files: readonly PackageFile[],
  compile: Steps<CompiledPackage>,
): Steps<CompiledPackage> {
  let size = 0;
  for (const { path, content } of files) {
    const [folder = ''] = path.split('/');
    size += (FOLDER_WEIGHTS[folder] ?? 0) * Math.max(content.byteLength, MIN_FILE_BYTES);
    if (folder === 'schemas' && keyCount(content) * SCHEMA_KEY_BYTES > 3 * heapLimits.spareBytes)
      return tooLarge(`${path} has too many keys for this heap`);
  }
  if (size > heapLimits.packageBytes) {
    return tooLarge(
      `The models and schemas have ${size} bytes, with flows and schemas counted 8 times; the limit for this heap is ${heapLimits.packageBytes}`,
    );
  }
  // The heap is not watched for a small package, which cannot be the cause if it is full.
  const isHeapFull = size > heapLimits.expressionLength ? watchHeap() : null;
  for (let step = compile.next(); ; step = compile.next()) {
    if (step.done === true) return step.value;
    if (isHeapFull?.() === true)
      return tooLarge('The models and schemas do not fit into the free part of the heap');
    yield step.value;
  }
}

function keyCount(content: Uint8Array): number {
  return content.reduce((count, byte) => (byte === 0x3a ? count + 1 : count), 0);
}

function tooLarge(reason: string): CompiledPackage {
  const message = `${reason}. Split the package, or raise --max-old-space-size.`;
  return {
    model: null,
    findings: [{ code: 'SUTRA.PACKAGE.TOO_LARGE', severity: 'error', message, place: {} }],
  };
}
