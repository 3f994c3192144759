/**
 * All writes of the editor go through this file.
 *
 * W1 Only the kinds of file that the editor edits, and the channels file, are written. The real path after links must be of the same kind.
 * W2 A file is replaced by a rename, so the watch never reads half of it, and a hard link elsewhere keeps its content.
 * W3 A file is replaced only if it still has the version that the caller saw. The calls are synchronous, so that no other
 *    request comes between the comparison and the write.
 */
import { createHash, randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { basename, dirname, join, posix, relative, sep } from 'node:path';
import { asError } from '../../../base/as-error.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { FileKind } from '../../../base/operate/editor.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { PackageFile } from '../../../definitions/model/package-model.ts';
import { fileKindOf } from '../../../definitions/package/editing/file-kinds.ts';
import { CHANNELS_FILE, packageLimits, pathProblem } from '../../../definitions/package/layout.ts';
import { standardPath } from '../../../definitions/package/standard-names.ts';

/** A file that does not exist has the version null. */
export function versionOf(content: Uint8Array | string | undefined): string | null {
  return content === undefined ? null : createHash('sha256').update(content).digest('hex');
}

/** @throws EngineError SUTRA.EDITOR.PATH_REFUSED unless a package would read the file, and the editor writes its kind */
export function requireWrittenKind(path: string): FileKind {
  const isHidden = /\/\.|:/.test(path) || path.split('/').length > packageLimits.maxFolderDepth;
  const [problem, kind] = [pathProblem(path), fileKindOf(path)];
  if (problem === null && !isHidden && kind !== null && kind !== 'flow') return kind;
  const reason = problem ?? 'is none of bpmn/*.bpmn, rules/*.dmn, forms/*.json and schemas/*/*.json';
  throw new EngineError('SUTRA.EDITOR.PATH_REFUSED', `${quoteText(path)} ${reason}`);
}

/** @throws EngineError SUTRA.EDITOR.PATH_REFUSED, FILE_CHANGED, WRITE_FAILED */
export function writePackageFile(
  folder: string,
  { path, content }: PackageFile,
  seenVersion: string | null,
): void {
  try {
    const target = targetOf(folder, path);
    const version = fs.existsSync(target) ? versionOf(fs.readFileSync(target)) : null;
    if (version === versionOf(content)) return;
    if (version !== seenVersion)
      throw new EngineError('SUTRA.EDITOR.FILE_CHANGED', `${quoteText(path)} has changed on disk`);
    replaceFile(target, content);
  } catch (cause) {
    throw writeError(path, cause);
  }
}

/** Names a copy beside a file. The leading dot keeps the copy from being deployed. */
export function copyPathOf(path: string, mark: string = randomUUID()): string {
  const { dir, name } = posix.parse(path);
  return `${dir}/.${name}.${mark.slice(0, 8)}${posix.extname(standardPath(path))}`;
}

/** Writes a version of a file beside it, and returns that path. */
export function keepCopy(folder: string, { path, content }: PackageFile): string {
  const copy = copyPathOf(path, versionOf(content) ?? '');
  writePackageFile(folder, { path: copy, content }, null);
  return copy;
}

/** Renames a file, and never replaces another. @throws EngineError SUTRA.EDITOR.PATH_REFUSED, WRITE_FAILED */
export function movePackageFile(folder: string, from: string, to: string): void {
  try {
    const [source, target] = [targetOf(folder, from), targetOf(folder, to)];
    if (fs.lstatSync(join(folder, from)).isSymbolicLink())
      throw new EngineError('SUTRA.EDITOR.PATH_REFUSED', `${quoteText(from)} is a link`);
    if (fs.existsSync(target))
      throw new EngineError('SUTRA.EDITOR.PATH_REFUSED', `${quoteText(to)} exists already`);
    fs.accessSync(source, fs.constants.W_OK);
    fs.mkdirSync(dirname(target), { recursive: true });
    fs.renameSync(source, target);
  } catch (cause) {
    throw writeError(from, cause);
  }
}

function writeError(path: string, cause: unknown): EngineError {
  if (cause instanceof EngineError) return cause;
  const message = `${quoteText(path)} cannot be written: ${asError(cause).message}`;
  return new EngineError('SUTRA.EDITOR.WRITE_FAILED', message, { cause });
}

function targetOf(folder: string, path: string): string {
  const root = fs.realpathSync(folder);
  const target = realPathOf(join(root, path));
  const paths = [path, relative(root, target).replaceAll(sep, '/')];
  const [kind, realKind] = paths.map(fileKindOf);
  const isEdited = kind !== null && kind !== 'flow' && kind === realKind;
  if (isEdited || paths.every((each) => standardPath(each) === CHANNELS_FILE)) return target;
  const message = `${quoteText(path)} is a link to a file that the editor may not write`;
  throw new EngineError('SUTRA.EDITOR.PATH_REFUSED', message);
}

/** Resolves the links in a path whose last parts may not exist yet. It throws for a link that leads nowhere. */
function realPathOf(path: string): string {
  const exists = fs.lstatSync(path, { throwIfNoEntry: false }) !== undefined;
  return exists ? fs.realpathSync(path) : join(realPathOf(dirname(path)), basename(path));
}

function replaceFile(target: string, content: Uint8Array): void {
  const mode = fs.statSync(target, { throwIfNoEntry: false })?.mode;
  // A rename would replace a read-only file too.
  if (mode !== undefined) fs.accessSync(target, fs.constants.W_OK);
  fs.mkdirSync(dirname(target), { recursive: true });
  const temporary = join(dirname(target), `.${randomUUID()}`);
  try {
    fs.writeFileSync(temporary, content, { flag: 'wx', flush: true });
    if (mode !== undefined) fs.chmodSync(temporary, mode);
    fs.renameSync(temporary, target);
  } finally {
    fs.rmSync(temporary, { force: true });
  }
}
