/**
 * Lets the versions of a package share what they compile from equal files. A part is such a result: the processes of one file,
 * or all decisions, XSD files, JSON Schemas or forms. Its key is a hash of everything that the result depends on.
 */
import { createHash } from 'node:crypto';
import type { Steps } from '../../base/steps.ts';
import type { PackageFile } from '../model/package-model.ts';
import { deploymentIdOf } from './identity.ts';

export interface Part {
  readonly key: string;
  readonly value: unknown;
  /** An estimate of the memory that the part takes when it is compiled. */
  readonly heapBytes: number;
  readonly fileCount: number;
}

/** The bytes of heap for each byte of a file, by folder. They were measured on dense files, so they err on the high side. */
const HEAP_PER_BYTE: Readonly<Record<string, number>> = {
  bpmn: 40,
  flows: 55,
  rules: 50,
  schemas: 8,
  forms: 8,
};

/** The diagram follows the model in a BPMN file, and is not compiled. */
export const DIAGRAM_START = 'BPMNDiagram';

/** Each live version takes this much beside its parts, mostly for its channels. */
export const VERSION_BYTES = 16_384;

/** Estimates the heap for compiled files of one folder. @param size their bytes before `DIAGRAM_START` */
export function heapBytesOf(folder: string, size: number): number {
  return (HEAP_PER_BYTE[folder] ?? 0) * size;
}

/** Names a part: its files, and as JSON data whatever else it depends on. */
export interface PartSource {
  readonly kind: 'processes' | 'decisions' | 'schemas' | 'forms' | 'file';
  readonly files: readonly PackageFile[];
  readonly terms?: unknown;
}

/** Collects the parts of one compilation. */
export class PackageParts {
  readonly used: Part[] = [];
  /** The package was checked when it was stored, so only its model is wanted. */
  readonly isStored: boolean;
  readonly #known: ReadonlyMap<string, Part>;

  /** @param known the parts of earlier compilations, by key */
  constructor(known: ReadonlyMap<string, Part>, isStored: boolean) {
    this.#known = known;
    this.isStored = isStored;
  }

  /** Returns the known part, or else compiles it. */
  *share<Value>(source: PartSource, compile: () => Steps<Value>): Steps<Value> {
    const key = keyOf(source);
    return this.#use(key, source, (this.#known.get(key)?.value as Value | undefined) ?? (yield* compile()));
  }

  /**
   * Works like `share` for a stored package. A new one is compiled in any case, because its checks need the whole result.
   * @param kept returns as much of the result as a model needs
   */
  *shareChecked<Value>(
    source: PartSource,
    compile: () => Steps<Value>,
    kept = (whole: Value) => whole,
  ): Steps<Value> {
    const key = keyOf(source);
    const known = this.isStored ? (this.#known.get(key)?.value as Value | undefined) : undefined;
    const value = known ?? (yield* compile());
    const shared = this.#use(key, source, kept(value));
    return this.isStored ? shared : value;
  }

  /** Returns an equal file of another version in the place of this one. */
  shareFile(file: PackageFile): PackageFile {
    // The bytes of a file are outside the heap, so the part has no files to estimate.
    const source = { kind: 'file', files: [], terms: deploymentIdOf([file]) } as const;
    return this.#use(keyOf(source), source, file);
  }

  #use<Value>(key: string, { files }: PartSource, value: Value): Value {
    const part = this.#known.get(key) ?? {
      key,
      value,
      heapBytes: heapOfFiles(files),
      fileCount: files.length,
    };
    this.used.push(part);
    return part.value as Value;
  }
}

function keyOf({ kind, files, terms }: PartSource): string {
  return createHash('sha256')
    .update(JSON.stringify([kind, deploymentIdOf(files), terms]))
    .digest('base64');
}

function heapOfFiles(files: readonly PackageFile[]): number {
  return files.reduce((sum, { path, content }) => {
    const diagramAt = Buffer.from(content.buffer, content.byteOffset, content.length).indexOf(DIAGRAM_START);
    return sum + heapBytesOf(path.slice(0, path.indexOf('/')), diagramAt < 0 ? content.length : diagramAt);
  }, 0);
}
