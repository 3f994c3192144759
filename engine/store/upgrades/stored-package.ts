/** Holds the files of a stored deployment while the upgrade rewrites them. */
import { isMap, parseDocument, type Document } from 'yaml';
import type { Finding } from '../../../base/engine-error.ts';
import { decodeFileText } from '../../../base/file-text.ts';
import { runInSlices } from '../../../base/steps.ts';
import type { PackageFile } from '../../../definitions/data/package-file.ts';
import { PACKAGE_FILE } from '../../../definitions/package/identity.ts';
import { PackageParts } from '../../../definitions/package/package-parts.ts';
import { packageSteps, type PackageDraft } from '../../../definitions/package/package.ts';
import type { Rewrite } from '../rewrites.ts';

/** Releases from 0.4.0 on gave this edition to a package that named none. Earlier ones stored their own as the format. */
const UNNAMED_EDITION = 3.5;

export interface Compilation {
  readonly draft: PackageDraft | null;
  readonly errors: readonly Finding[];
}

export class StoredPackage {
  /** The edition of the rules by which earlier releases read and ran the files. */
  readonly edition: number;
  readonly rewrites: Rewrite[] = [];
  isRewritten = false;
  /** The values of its instances must leave the index of the search. */
  hasLostSearch = false;
  readonly #contents: Map<string, Uint8Array>;
  #compilation: Compilation | null = null;

  /** @param format that of the release that stored the files */
  constructor(files: readonly PackageFile[], format: number) {
    this.#contents = new Map(files.map(({ path, content }) => [path, content]));
    const named = this.#yaml(PACKAGE_FILE)?.get('edition');
    this.edition = named === undefined ? Math.min(format, UNNAMED_EDITION) : Number(named);
  }

  get files(): readonly PackageFile[] {
    return [...this.#contents]
      .map(([path, content]) => ({ path, content }))
      .sort((one, other) => (one.path < other.path ? -1 : 1));
  }

  write(path: string, content: Uint8Array): void {
    this.#contents.set(path, content);
    this.#changed();
  }

  remove(path: string): void {
    if (this.#contents.delete(path)) this.#changed();
  }

  /** Records a place where the package's own files would now deploy with another meaning. */
  note(rewrite: Rewrite): void {
    this.rewrites.push(rewrite);
  }

  /** @param edit returns false if it has changed nothing */
  editYaml(path: string, edit: (document: Document) => boolean): void {
    const document = this.#yaml(path);
    if (document !== null && edit(document))
      this.write(path, Buffer.from(document.toString({ lineWidth: 0 })));
  }

  /** Compiles the files as they are now, as a replica will. */
  async compile(): Promise<Compilation> {
    if (this.#compilation !== null) return this.#compilation;
    let draft: PackageDraft | null = null;
    const { findings } = await runInSlices(
      packageSteps(this.files, {
        parts: new PackageParts(new Map(), true),
        onDraft: (read) => (draft = read),
      }),
    );
    this.#compilation = { draft, errors: findings.filter(({ severity }) => severity === 'error') };
    return this.#compilation;
  }

  #changed(): void {
    this.isRewritten = true;
    this.#compilation = null;
  }

  /** Every scalar is read as a string, so that it is written back as it stood. */
  #yaml(path: string): Document | null {
    const text = decodeFileText(this.#contents.get(path) ?? new Uint8Array());
    const document = parseDocument(text ?? '', { schema: 'failsafe' });
    return document.errors.length === 0 && isMap(document.contents) ? document : null;
  }
}
