/** Carries out the editor's requests on the packages that `sutra dev` watches. It keeps no state, and reads the files each time. */
import { asError } from '../../../base/as-error.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type {
  Edit,
  EditedPackage,
  ModelCheck,
  NewChannel,
  OpenedModel,
} from '../../../base/operate/editor.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { PackageFile } from '../../../definitions/model/package-model.ts';
import { addChannel } from '../../../definitions/package/editing/add-channel.ts';
import { applyEdit } from '../../../definitions/package/editing/apply-edit.ts';
import { checkModel } from '../../../definitions/package/editing/check-model.ts';
import {
  emptyModel,
  isBpmnPath,
  isFlowPath,
  openModel,
} from '../../../definitions/package/editing/open-model.ts';
import { folderNameOf, folderSignature, readPackageFolder } from '../../../definitions/package/folder.ts';
import type { LintOptions } from '../../../definitions/package/report/lint.ts';
import type { EditorHost } from './editor-host.ts';
import { keepCopy, requireBpmnPath, versionOf, writePackageFile } from './package-folder.ts';

interface ModelAddress {
  readonly package: string;
  readonly path: string;
}

interface Save extends ModelAddress {
  readonly edit: Edit;
  readonly version: string | null;
  /** After a conflict, this says which version the file gets. The other is kept as a copy. */
  readonly keep?: 'mine' | 'disk' | undefined;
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
        models: Array.isArray(files) ? files.filter(isModel).map(({ path }) => path) : [],
        problem: Array.isArray(files) ? null : files.message,
        revision: versionOf(signature) ?? '',
        outcome: this.#host.outcomeOf(folder, signature),
      });
    }
    return packages;
  }

  /** A BPMN file that does not exist opens as an empty process, and is created by its first save. */
  async open(address: ModelAddress): Promise<OpenedModel> {
    const { files, file } = await this.#find(address);
    return { version: versionOf(file?.content), ...openModel(file ?? emptyModel(address.path), files) };
  }

  async check(
    request: ModelAddress & { readonly edit: Edit | null; readonly elementId: string },
  ): Promise<ModelCheck> {
    const { path, edit, elementId } = request;
    const { folder, files, file = emptyModel(path) } = await this.#find(request);
    const checked = edit === null ? file : { path, content: applyEdit(edit) };
    return checkModel(checked, files, elementId, { ...this.#lint, folderName: folderNameOf(folder) });
  }

  async save(request: Save): Promise<{ readonly version: string | null; readonly copy: string | null }> {
    const { path, edit, keep } = request;
    requireBpmnPath(path);
    const { folder, files, file } = await this.#find(request);
    const onDisk = versionOf(file?.content);
    const opened = openModel({ path, content: Buffer.from(edit.source, 'base64') }, files);
    if (opened.kind === 'shown') throw new EngineError('SUTRA.EDITOR.PATH_REFUSED', opened.reason);
    const mine = { path, content: applyEdit(edit) };
    if (keep === 'disk') return { version: onDisk, copy: keepCopy(folder, mine) };
    const copy = keep === 'mine' && file !== undefined ? keepCopy(folder, file) : null;
    writePackageFile(folder, mine, keep === 'mine' ? onDisk : request.version);
    return { version: versionOf(mine.content), copy };
  }

  async addChannel(name: string, channel: NewChannel): Promise<{ readonly path: string }> {
    const folder = await this.#folderOf(name);
    const files = await readPackageFolder(folder);
    const changed = addChannel(files, name, channel);
    writePackageFile(folder, changed, versionOf(files.find(({ path }) => path === changed.path)?.content));
    return { path: changed.path };
  }

  async #find(
    address: ModelAddress,
  ): Promise<{ folder: string; files: readonly PackageFile[]; file: PackageFile | undefined }> {
    const folder = await this.#folderOf(address.package);
    const files = await readPackageFolder(folder);
    const file = files.filter(isModel).find(({ path }) => path === address.path);
    if (file === undefined && isFlowPath(address.path))
      throw new EngineError(
        'SUTRA.EDITOR.PATH_REFUSED',
        `the package has no flow ${quoteText(address.path)}`,
      );
    if (file === undefined) requireBpmnPath(address.path);
    return { folder, files, file };
  }

  async #folderOf(name: string): Promise<string> {
    const folder = (await this.#host.folders()).find((each) => folderNameOf(each) === name);
    if (folder !== undefined) return folder;
    throw new EngineError('SUTRA.EDITOR.PATH_REFUSED', `sutra dev watches no package ${quoteText(name)}`);
  }
}

function isModel({ path }: PackageFile): boolean {
  return isBpmnPath(path) || isFlowPath(path);
}
