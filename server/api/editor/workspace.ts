/** Carries out the editor's requests on the packages that `sutra dev` watches. It keeps no state, and reads the files each time. */
import { asError } from '../../../base/as-error.ts';
import { EngineError, type Finding } from '../../../base/engine-error.ts';
import type { Edit, EditedPackage, FileKind, ModelCheck, OpenedFile } from '../../../base/operate/editor.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { PackageFile } from '../../../definitions/model/package-model.ts';
import { checkModel } from '../../../definitions/package/editing/check-model.ts';
import { fileFormats, fileKindOf } from '../../../definitions/package/editing/file-kinds.ts';
import { folderNameOf, folderSignature, readPackageFolder } from '../../../definitions/package/folder.ts';
import { lintFiles, type LintOptions } from '../../../definitions/package/report/lint.ts';
import type { EditorHost } from './editor-host.ts';
import {
  copyPathOf,
  keepCopy,
  movePackageFile,
  requireWrittenKind,
  versionOf,
  writePackageFile,
} from './package-folder.ts';

interface ModelAddress {
  readonly package: string;
  readonly path: string;
}

interface Draft extends ModelAddress {
  readonly edit: Edit | null;
}

interface Save extends ModelAddress {
  readonly edit: Edit;
  readonly version: string | null;
  /** After a conflict, this says which version the file gets. The other is kept as a copy. */
  readonly keep?: 'mine' | 'disk' | undefined;
}

interface Move extends ModelAddress {
  /** Null deletes the file, which leaves a hidden copy. */
  readonly to: string | null;
  /** Moves the file even if that gives the package new errors. */
  readonly force?: boolean | undefined;
}

export class Workspace {
  readonly #host: EditorHost;
  readonly #lint: LintOptions;

  constructor(host: EditorHost, lint: LintOptions) {
    this.#host = host;
    this.#lint = lint;
  }

  async list(): Promise<readonly EditedPackage[]> {
    const packages: EditedPackage[] = [];
    for (const folder of await this.#host.folders()) {
      const signature = await folderSignature(folder);
      const files = await readPackageFolder(folder).catch(asError);
      packages.push({
        name: folderNameOf(folder),
        files: Array.isArray(files) ? files.flatMap(listed) : [],
        problem: Array.isArray(files) ? null : files.message,
        revision: versionOf(signature) ?? '',
        outcome: this.#host.outcomeOf(folder, signature),
      });
    }
    return packages;
  }

  /** A file that does not exist opens empty, and is created by its first save. */
  async open(address: ModelAddress): Promise<OpenedFile> {
    const { files, file, kind } = await this.#find(address);
    const format = fileFormats[kind];
    return { version: versionOf(file?.content), ...format.open(file ?? format.empty(address.path), files) };
  }

  async check(request: Draft & { readonly elementId: string }): Promise<ModelCheck> {
    const { folder, files, file } = await this.withEdit(request);
    return checkModel(file, files, request.elementId, { ...this.#lint, folderName: folderNameOf(folder) });
  }

  /** Returns the file as a save would write it, and the package's files as they are. */
  async withEdit(
    draft: Draft,
  ): Promise<{ folder: string; files: readonly PackageFile[]; file: PackageFile }> {
    const { path, edit } = draft;
    const { folder, files, kind, file = fileFormats[kind].empty(path) } = await this.#find(draft);
    return { folder, files, file: edit === null ? file : { path, content: fileFormats[kind].apply(edit) } };
  }

  async save(request: Save): Promise<{ readonly version: string | null; readonly copy: string | null }> {
    const { path, edit, keep } = request;
    const format = fileFormats[requireWrittenKind(path)];
    const { folder, files, file } = await this.#find(request);
    const onDisk = versionOf(file?.content);
    const opened = format.open({ path, content: Buffer.from(edit.source, 'base64') }, files);
    if (opened.kind === 'shown') throw new EngineError('SUTRA.EDITOR.PATH_REFUSED', opened.reason);
    const mine = { path, content: format.apply(edit) };
    if (keep === 'disk') return { version: onDisk, copy: keepCopy(folder, mine) };
    const reopened = format.open(mine, files);
    if (reopened.kind === 'shown') {
      const message = `The file was not saved, because the editor could not open it again. Undo your last change. ${reopened.reason}`;
      throw new EngineError('SUTRA.HTTP.FIELD_INVALID', message);
    }
    const copy = keep === 'mine' && file !== undefined ? keepCopy(folder, file) : null;
    writePackageFile(folder, mine, keep === 'mine' ? onDisk : request.version);
    return { version: versionOf(mine.content), copy };
  }

  async move(request: Move): Promise<{ readonly path: string }> {
    const { path, to, force = false } = request;
    if (requireWrittenKind(path) !== requireWrittenKind(to ?? path))
      throw new EngineError('SUTRA.EDITOR.PATH_REFUSED', `${quoteText(path)} must stay a file of its kind`);
    const { folder, files, file } = await this.#find(request);
    if (file === undefined)
      throw new EngineError('SUTRA.EDITOR.PATH_REFUSED', `the package has no file ${quoteText(path)}`);
    // A call of a process that the package lacks is only a warning, because another package may have it.
    const errorsOf = (all: readonly PackageFile[]) =>
      lintFiles(all, { ...this.#lint, folderName: folderNameOf(folder) }).filter(
        ({ severity, code }) => severity === 'error' || code === 'SUTRA.PACKAGE.CALLED_PROCESS_ELSEWHERE',
      );
    // An error is known by its place, because its message may list the package's files.
    const keyOf = ({ code, place }: Finding): string =>
      [code, place.file === to ? path : place.file, place.line, place.column].join();
    const known = new Set(errorsOf(files).map(keyOf));
    const others = files.filter((each) => each !== file);
    const findings = errorsOf(to === null ? others : [...others, { ...file, path: to }]).filter(
      (finding) => !known.has(keyOf(finding)),
    );
    if (findings.length > 0 && !force)
      throw new EngineError(
        'SUTRA.EDITOR.FILE_IN_USE',
        `the package needs ${quoteText(path)}, and would have these errors`,
        { attributes: { findings } },
      );
    const target = to ?? copyPathOf(path);
    movePackageFile(folder, path, target);
    return { path: target };
  }

  async editChannels(
    name: string,
    edit: (files: readonly PackageFile[]) => PackageFile,
  ): Promise<{ readonly path: string }> {
    const folder = await this.#folderOf(name);
    const files = await readPackageFolder(folder);
    const changed = edit(files);
    writePackageFile(folder, changed, versionOf(files.find(({ path }) => path === changed.path)?.content));
    return { path: changed.path };
  }

  async #find(address: ModelAddress): Promise<{
    folder: string;
    files: readonly PackageFile[];
    file: PackageFile | undefined;
    kind: FileKind;
  }> {
    const folder = await this.#folderOf(address.package);
    const files = await readPackageFolder(folder);
    const file = files.find(({ path }) => path === address.path);
    const kind = fileKindOf(address.path);
    if (file !== undefined && kind !== null) return { folder, files, file, kind };
    if (kind === 'flow')
      throw new EngineError(
        'SUTRA.EDITOR.PATH_REFUSED',
        `the package has no flow ${quoteText(address.path)}`,
      );
    return { folder, files, file, kind: requireWrittenKind(address.path) };
  }

  async #folderOf(name: string): Promise<string> {
    const folder = (await this.#host.folders()).find((each) => folderNameOf(each) === name);
    if (folder !== undefined) return folder;
    throw new EngineError('SUTRA.EDITOR.PATH_REFUSED', `sutra dev watches no package ${quoteText(name)}`);
  }
}

function listed({ path }: PackageFile): EditedPackage['files'] {
  const kind = fileKindOf(path);
  return kind === null ? [] : [{ path, kind }];
}
