/**
 * Creates a package folder from `cli/templates`, whose files form a package called `my-package`.
 *
 * C1 No existing file is changed: the folder must be new or empty.
 * C2 All files are generated and checked before the first is written, and the package has no finding.
 */
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { EngineError } from '../base/engine-error.ts';
import { quoteText } from '../base/quote-text.ts';
import type { PackageModel } from '../definitions/model/package-model.ts';
import { identityOfFolderName } from '../definitions/package/identity.ts';
import { compilePackage } from '../definitions/package/package.ts';
import type { CliCode } from './codes.ts';

export interface CreateOptions {
  readonly tenant: string;
  /** The process is written as a YAML flow, or as a BPMN model with a diagram. */
  readonly notation: Notation;
  /** If this is true, the package goes into the folder `workflow` of a new TypeScript project. Default: false. */
  readonly isProject?: boolean;
}

export type Notation = keyof typeof notations;

/** Each notation has a folder of templates, and the path of its model in that folder. */
const notations = {
  flow: { folder: 'flow', model: 'flows/my-package.yaml' },
  bpmn: { folder: 'bpmn', model: 'bpmn/my-package.bpmn' },
} as const;

const NAME_RULE =
  'a lower case letter, then lower case letters, digits and single "-", 50 characters at most';

/** This maps each path in the package to the file's content, sorted by path. */
type Texts = ReadonlyMap<string, string>;
type Files = ReadonlyMap<string, string | Uint8Array>;

/** The package ships a JSON Schema for each of these YAML files, as `docs/<kind>.schema.json`. */
const SCHEMA_KINDS = /(?:^|\/)(?:(flow|scenario)s\/[^/]+|(package|channels|sutra))\.yaml$/;
const INSTALLED = 'node_modules/sutra-engine';

/**
 * Writes a package that is named after its folder, and returns the paths of its files.
 * @throws EngineError SUTRA.CLI.NAME_INVALID, .FOLDER_NOT_EMPTY, .FOLDER_UNWRITABLE, .PACK_FAILED
 */
export async function createPackage(folder: string, options: CreateOptions): Promise<readonly string[]> {
  const name = basename(resolve(folder));
  refuseName(name, options.tenant);
  const texts = await packageTexts(name, options);
  const model = compile(name, texts);
  await requireEmptyFolder(folder);
  const files = options.isProject === true ? await projectFiles(name, texts, model) : texts;
  const engine = options.isProject === true ? resolve(folder, INSTALLED) : installationFor(resolve(folder));
  await writeFiles(folder, withSchemaLines(files, folder, engine));
  return [...files.keys()];
}

/** Finds the engine in the nearest `node_modules`, which others who share the package have too, or else takes the running one. */
function installationFor(folder: string): string {
  if (existsSync(join(folder, INSTALLED))) return join(folder, INSTALLED);
  return folder === dirname(folder) ? join(templatesFolder(), '../..') : installationFor(dirname(folder));
}

/** Begins each YAML file with the line that gives it completion and checks in editors that use the YAML language server. */
function withSchemaLines(files: Files, folder: string, engine: string): Files {
  const result = new Map(files);
  for (const [path, content] of files) {
    const [, ofFolder, kind = ofFolder] = SCHEMA_KINDS.exec(path) ?? [];
    if (kind === undefined || typeof content !== 'string') continue;
    const schema = join(engine, 'docs', `${kind}.schema.json`);
    const near = relative(dirname(resolve(folder, path)), schema).replaceAll(sep, '/');
    // The language server ends the path at a space, and takes a drive letter for the scheme of a URL.
    const location = /[\s:]/.test(near) ? pathToFileURL(schema).href : near;
    result.set(path, `# yaml-language-server: $schema=${location}\n${content}`);
  }
  return result;
}

/** The package has a folder of its own, because every file in a package is deployed. */
async function projectFiles(name: string, texts: Texts, model: PackageModel): Promise<Files> {
  const { packageTypes } = await import('./dev/package-types.ts');
  const { packEngine } = await import('./dev/pack-engine.ts');
  const named = (text: string): string => withLabels(text, name, model.identity.tenant);
  const files: (readonly [string, string | Uint8Array])[] = [
    // With their real names, npm and the compiler would take these templates for files of Sutra's own.
    ...(await readTemplates('typescript')).map(
      ([path, text]) => [named(path.replace(/\.tmpl$/, '')), named(text)] as const,
    ),
    ...[...texts]
      .filter(([path]) => path !== 'README.md')
      .map(([path, text]) => [`workflow/${path}`, text] as const),
    ['src/types.ts', packageTypes(model)],
    ['vendor/sutra-engine.tgz', await packEngine(join(templatesFolder(), '../..'))],
  ];
  return new Map(files.sort(byPath));
}

function withLabels(text: string, name: string, tenant: string): string {
  return text.replaceAll(/my-package|my-tenant/g, (found) => (found === 'my-package' ? name : tenant));
}

function byPath([one]: readonly [string, unknown], [other]: readonly [string, unknown]): number {
  return one < other ? -1 : 1;
}

function refuseName(name: string, tenant: string): void {
  if (!/^[a-z][a-z0-9]*(?:-[a-z0-9]+)*$/.test(name) || name.length > 50) {
    throw cliError('SUTRA.CLI.NAME_INVALID', `the name ${quoteText(name)} must be ${NAME_RULE}`);
  }
  if (identityOfFolderName(`${tenant}--${name}--1.0.0`) === null) {
    const message = `the tenant ${quoteText(tenant)} must be letters, digits, ".", "_" and single "-", 63 characters at most`;
    throw cliError('SUTRA.CLI.NAME_INVALID', message);
  }
}

async function packageTexts(name: string, { tenant, notation, isProject }: CreateOptions): Promise<Texts> {
  const { folder, model } = notations[notation];
  // A later file replaces an earlier one of the same path.
  const folders = ['package', folder, ...(isProject === true ? ['typed'] : [])];
  const templates = new Map((await Promise.all(folders.map(readTemplates))).flat());
  // The package's README names the file of the model.
  const named = (text: string): string =>
    withLabels(text.replaceAll(notations.flow.model, model), name, tenant);
  return new Map([...templates].map(([path, text]) => [named(path), named(text)] as const).sort(byPath));
}

/** Compiles the new package. That fails only if its name, which is the process's id, is also the id of an element. */
function compile(name: string, texts: Texts): PackageModel {
  const encoder = new TextEncoder();
  const files = [...texts].map(([path, text]) => ({ path, content: encoder.encode(text) }));
  const { model, findings } = compilePackage(files);
  if (model !== null && findings.length === 0) return model;
  const message = `a package cannot be made with the name ${quoteText(name)}, which its process has for something else: ${findings[0]?.message ?? ''}`;
  throw cliError('SUTRA.CLI.NAME_INVALID', message);
}

/** Throws unless the folder is missing or empty. */
async function requireEmptyFolder(folder: string): Promise<void> {
  const names = await readdir(folder).catch((cause: unknown) => {
    if (reasonOf(cause) === 'ENOENT') return [];
    throw unwritable(folder, cause);
  });
  if (names.length > 0) {
    throw cliError('SUTRA.CLI.FOLDER_NOT_EMPTY', `${quoteText(folder)} is there already, and is not empty`);
  }
}

async function writeFiles(folder: string, files: Files): Promise<void> {
  try {
    for (const [path, content] of files) {
      await mkdir(dirname(join(folder, path)), { recursive: true });
      await writeFile(join(folder, path), content, { flag: 'wx' });
    }
  } catch (cause) {
    throw unwritable(folder, cause);
  }
}

/** `cli/templates` lies beside this file in the sources and above `dist/` once built. */
function templatesFolder(): string {
  const paths = ['templates/', '../../cli/templates/'].map((path) =>
    fileURLToPath(new URL(path, import.meta.url)),
  );
  const found = paths.find((path) => existsSync(path));
  if (found === undefined) throw new Error('there is no folder cli/templates in the installation');
  return found;
}

async function readTemplates(folder: string): Promise<readonly (readonly [path: string, text: string])[]> {
  const root = join(templatesFolder(), folder);
  const entries = await readdir(root, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  // The paths in a package have slashes on every system.
  const inPackage = (path: string): string => path.slice(root.length + 1).replaceAll(sep, '/');
  return Promise.all(paths.map(async (path) => [inPackage(path), await readFile(path, 'utf8')] as const));
}

function cliError(code: CliCode, message: string, cause?: unknown): EngineError {
  return new EngineError(code, message, { cause });
}

function unwritable(folder: string, cause: unknown): EngineError {
  const message = `the folder ${quoteText(folder)} cannot be written: ${reasonOf(cause)}`;
  return cliError('SUTRA.CLI.FOLDER_UNWRITABLE', message, cause);
}

function reasonOf(cause: unknown): string {
  return cause instanceof Error && 'code' in cause ? String(cause.code) : 'unknown reason';
}
