/** Reads `schemas/`: its JSON Schemas, and the XSD files and manifests of the folders that channels name. */
import type { Finding } from '../../base/engine-error.ts';
import type { Steps } from '../../base/steps.ts';
import type { XsdCodec } from '../data/xsd/xsd-codec.ts';
import { XsdFiles } from '../data/xsd/xsd-files.ts';
import type { ChannelDefinition, CodecFolder, PackageFile } from '../model/package-model.ts';
import { form, optional, readForm } from '../notations/yaml/forms.ts';
import type { Kind, KindValue } from '../notations/yaml/kinds.ts';
import { formatWithCode, YamlFile } from '../notations/yaml/reader.ts';
import { choice } from '../notations/yaml/scalars.ts';
import { YamlMapping } from '../notations/yaml/value.ts';
import type { PackageLayout } from './layout.ts';
import type { PackageParts } from './package-parts.ts';
import { readSchemas, type SchemasReading } from './schemas.ts';

const MANIFEST = 'codec-manifest.yaml';
const FORMATS = ['xml', 'json', 'yaml'] as const;

export interface CodecFolders extends SchemasReading {
  /** The key is the name that channels use. */
  readonly folders: ReadonlyMap<string, CodecFolder>;
}

/**
 * A folder that has JSON Schemas is read as XSD, or by its manifest, only in the original format. The XSD files and the JSON files
 * are separate parts, so that a changed JSON Schema does not compile a library of XSD files again.
 */
export function* readCodecFolders(
  { schemas, otherSchemaFiles: files }: PackageLayout,
  channels: ReadonlyMap<string, ChannelDefinition>,
  isOriginalFormat: boolean,
  parts?: PackageParts,
): Steps<CodecFolders> {
  const names = new Set([...channels.values()].flatMap(({ schemaName }) => schemaName ?? []));
  const [folders, jsonSchemas, findings] = [
    new Map<string, CodecFolder>(),
    [...schemas],
    new Array<Finding>(),
  ];
  const xsdPaths = new Map<string, readonly string[]>();
  const read = new Set<PackageFile>();
  for (const folder of names) {
    const prefix = `schemas/${folder.replaceAll(':', '/')}/`;
    const own = files.filter(({ path }) => path.startsWith(prefix) && !path.includes('/', prefix.length));
    for (const file of own.filter(({ path }) => path.endsWith('.json'))) {
      jsonSchemas.push({ folder, name: file.path.slice(prefix.length, -'.json'.length), file });
      read.add(file);
    }
    const hasJson = jsonSchemas.some((each) => each.folder === folder);
    if (hasJson && !isOriginalFormat) continue;
    const manifest = own.find(({ path }) => path === prefix + MANIFEST);
    const stated = manifest && readManifest(manifest, findings);
    const kind = stated?.schemaKind ?? (hasJson ? 'json-schema' : 'xsd');
    const formats = stated?.formats ?? FORMATS;
    if (manifest !== undefined) read.add(manifest);
    if (kind === 'json-schema' && manifest !== undefined) folders.set(folder, { formats, xsd: null });
    if (kind === 'json-schema' || !own.some(isXsd)) continue;
    folders.set(folder, { formats, xsd: null });
    xsdPaths.set(
      folder,
      own.filter(isXsd).map(({ path }) => path),
    );
  }
  const shared = <Value>(
    own: readonly PackageFile[],
    terms: unknown,
    compile: () => Steps<Value>,
  ): Steps<Value> => parts?.shareChecked({ kind: 'schemas', files: own, terms }, compile) ?? compile();
  const xsdFiles = files.filter(isXsd);
  const xsd = yield* shared(xsdFiles, { xsd: [...xsdPaths] }, () => readXsd(xsdFiles, xsdPaths));
  for (const [name, folder] of folders) folders.set(name, { ...folder, xsd: xsd.codecs.get(name) ?? null });
  const otherJson = files.filter(({ path }) => path.endsWith('.json'));
  const json = yield* shared(
    [...schemas.map(({ file }) => file), ...otherJson],
    { json: jsonSchemas.map(({ file }) => file.path) },
    () => readSchemas(jsonSchemas, parts?.isStored, otherJson),
  );
  // A published set of schemas is copied whole, so its unused files are no mistake.
  const setsInUse = new Set([...json.referredPaths].map(topFolderOf));
  for (const file of otherJson) if (setsInUse.has(topFolderOf(file.path))) read.add(file);
  for (const file of files) if (!read.has(file) && !xsd.readPaths.has(file.path)) findings.push(unused(file));
  return { folders, schemas: json.schemas, findings: [...findings, ...xsd.findings, ...json.findings] };
}

/** @param pathsByFolder the XSD files of each folder that a channel names */
function* readXsd(
  files: readonly PackageFile[],
  pathsByFolder: ReadonlyMap<string, readonly string[]>,
): Steps<{
  codecs: ReadonlyMap<string, XsdCodec>;
  readPaths: ReadonlySet<string>;
  findings: readonly Finding[];
}> {
  const reader = new XsdFiles(files);
  const codecs = new Map<string, XsdCodec>();
  for (const [folder, paths] of pathsByFolder) codecs.set(folder, yield* reader.codecOf(paths));
  const readPaths = new Set(files.map(({ path }) => path).filter((path) => reader.isRead(path)));
  return { codecs, readPaths, findings: reader.findings };
}

function unused({ path }: PackageFile): Finding {
  const message = `${path} is not read: schemas are schemas/<codec>/<name>.json, or .xsd files of a codec that a channel names.`;
  return { code: 'SUTRA.PACKAGE.FILE_UNUSED', severity: 'warning', message, place: { file: path } };
}

function topFolderOf(path: string): string | undefined {
  return path.split('/')[1];
}

function isXsd({ path }: PackageFile): boolean {
  return /\.xsd$/i.test(path);
}

const formatList: Kind<CodecFolder['formats']> = {
  what: `a list of some of ${FORMATS.join(', ')}`,
  schema: { type: ['array', 'null'], items: { enum: FORMATS }, minItems: 1 },
  read: (value) => {
    const listed = value.isNothing
      ? FORMATS
      : (value.items(() => 'a format')?.map(({ scalar }) => scalar) ?? []);
    const known = FORMATS.filter((format) => listed.includes(format));
    const isValid = known.length > 0 && known.length === new Set(listed).size;
    return isValid ? known : value.invalid(`formats must be ${formatList.what}`);
  },
};

export const manifestForm = form({
  schemaKind: optional(choice(['xsd', 'json-schema']), "Which of the folder's files are its schemas."),
  formats: optional(formatList, 'The formats that a message may have. Default: all.'),
});

function readManifest(file: PackageFile, findings: Finding[]): KindValue<typeof manifestForm> | null {
  const yaml = new YamlFile(file, formatWithCode('SUTRA.CONFIG.SCHEMA.INVALID'));
  const root = YamlMapping.rootOf(yaml, MANIFEST);
  const manifest = root && readForm(root, manifestForm, null);
  findings.push(...yaml.findings);
  return manifest;
}
