/** Reads `schemas/`: its JSON Schemas, and the XSD files and manifests of the folders that channels name. */
import type { Finding } from '../../base/engine-error.ts';
import type { Steps } from '../../base/steps.ts';
import { XsdFiles } from '../data/xsd/xsd-files.ts';
import { hasBehaviour, type Edition } from '../edition.ts';
import type { ChannelDefinition, CodecFolder, PackageFile } from '../model/package-model.ts';
import { form, optional, readForm } from '../notations/yaml/forms.ts';
import type { Kind, KindValue } from '../notations/yaml/kinds.ts';
import { formatWithCode, YamlFile } from '../notations/yaml/reader.ts';
import { choice } from '../notations/yaml/scalars.ts';
import { YamlMapping } from '../notations/yaml/value.ts';
import type { PackageLayout } from './layout.ts';
import { readSchemas, type SchemasReading } from './schemas.ts';

const MANIFEST = 'codec-manifest.yaml';
const FORMATS = ['xml', 'json', 'yaml'] as const;

export interface CodecFolders extends SchemasReading {
  /** The key is the name that channels use. */
  readonly folders: ReadonlyMap<string, CodecFolder>;
}

/** A folder that has JSON Schemas is read as XSD, or by its manifest, only in the original format. */
export function* readCodecFolders(
  { schemas, otherSchemaFiles: files }: PackageLayout,
  channels: ReadonlyMap<string, ChannelDefinition>,
  edition: Edition,
  isOriginalFormat: boolean,
  isStored = false,
): Steps<CodecFolders> {
  const readers = hasBehaviour({ edition }, 'codec-folders') ? [...channels.values()] : [];
  const names = new Set(readers.flatMap(({ schemaName }) => schemaName ?? []));
  const [folders, jsonSchemas, findings] = [
    new Map<string, CodecFolder>(),
    [...schemas],
    new Array<Finding>(),
  ];
  const xsdFiles = new XsdFiles(files.filter(isXsd), edition);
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
    folders.set(folder, { formats, xsd: yield* xsdFiles.codecOf(own.filter(isXsd).map(({ path }) => path)) });
  }
  const otherJson = files.filter(({ path }) => path.endsWith('.json'));
  const json = yield* readSchemas(jsonSchemas, edition, isStored, otherJson);
  // A published set of schemas is copied whole, so its unused files are no mistake.
  const setsInUse = new Set([...json.referredPaths].map(topFolderOf));
  for (const file of otherJson) if (setsInUse.has(topFolderOf(file.path))) read.add(file);
  for (const { path } of files.filter((file) => !read.has(file) && !xsdFiles.isRead(file.path))) {
    const message = `${path} is not read: schemas are schemas/<codec>/<name>.json, or .xsd files of a codec that a channel names.`;
    findings.push({ code: 'SUTRA.PACKAGE.FILE_UNUSED', severity: 'warning', message, place: { file: path } });
  }
  return { folders, schemas: json.schemas, findings: [...findings, ...xsdFiles.findings, ...json.findings] };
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
