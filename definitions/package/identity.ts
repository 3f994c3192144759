/**
 * A package is identified by its labels, from `package.yaml` or the folder's name, and by its deployment id.
 *
 * If a package has no `package.yaml`, one is generated from the folder's name. So the id always covers the labels, and stored
 * files compile without the folder's name.
 */
import { createHash } from 'node:crypto';
import type { Finding } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { PackageFile, PackageIdentity, PackageModel } from '../model/package-model.ts';
import type { OpenDays } from '../model/time/open-days.ts';
import { unsupportedIn } from '../notations/original-words.ts';
import { fillForm, form, required, type FormRules } from '../notations/yaml/forms.ts';
import { checked, placed } from '../notations/yaml/kinds.ts';
import { YamlFile, type YamlFormat } from '../notations/yaml/reader.ts';
import { text } from '../notations/yaml/scalars.ts';
import { YamlMapping } from '../notations/yaml/value.ts';
import type { TranslateOptions } from '../vendors/translate.ts';
import { checkCodeChannel, originalFields, packageFields, translateOptionsOf } from './package-keys.ts';
import type { WrittenRetention } from './retention.ts';
import type { SearchablePaths } from './searchable.ts';

export const PACKAGE_FILE = 'package.yaml';
/** This folder holds the package's tests. It is not deployed, so a change in it makes no new deployment. */
export const SCENARIOS_FOLDER = 'scenarios';

const labelNames = ['tenant', 'module', 'version'] as const;
/** A tenant, a module or a version. It is safe in a URL, a file name and an address without escaping. */
export const LABEL = /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/;
export const LABEL_RULE =
  '1 to 63 letters, digits, ".", "_" or "-", with a letter or digit first and last, without "--"';

const label = checked(
  text,
  (read, { key }) =>
    isLabel(read) ? null : `the label ${key} is ${quoteText(read)}; it must be ${LABEL_RULE}`,
  'SUTRA.PACKAGE.LABEL_INVALID',
);

function labelsField(rules: FormRules) {
  const fields = {
    tenant: required(label, 'The tenant that owns the package.'),
    module: required(label, 'The name that all versions of the package share.'),
    version: required(label, 'The version. Quote one that looks like a number.'),
  };
  return required(placed(form(fields, rules)), 'The labels that identify the package.');
}

const ownForm = { fields: { labels: labelsField({}), ...packageFields }, rules: {} };

/** The form of a `package.yaml` that has the key `engine`. It has all keys, so editors get this one. */
export const originalPackageForm = {
  fields: {
    labels: labelsField({ unsupported: unsupportedIn('labels') }),
    ...packageFields,
    ...originalFields,
  },
  rules: {},
};

const format: YamlFormat = {
  fileKind: 'package',
  yamlInvalid: 'SUTRA.PACKAGE.YAML_INVALID',
  keyUnknown: 'SUTRA.PACKAGE.KEY_UNKNOWN',
  keyMissing: 'SUTRA.PACKAGE.LABEL_MISSING',
  valueInvalid: 'SUTRA.PACKAGE.VALUE_INVALID',
};

export interface IdentityReading {
  readonly identity: PackageIdentity | null;
  /** These options say how the models are read. */
  readonly allowed: TranslateOptions & { readonly calendars?: readonly OpenDays[] };
  /** `deployed-with` maps the path of each file that was carried over to the id of its original deployment. */
  readonly deployedWith: ReadonlyMap<string, string>;
  readonly searchable?: SearchablePaths;
  readonly retention?: WrittenRetention;
  readonly versions?: PackageModel['versions'];
  readonly noticeChannel?: PackageModel['noticeChannel'];
  /** The variables that `channels.yaml` may use. */
  readonly environment?: ReadonlySet<string>;
  /** The package has `engine: {minContract: 1}`, so a construct with two meanings has that of the original format. */
  readonly isOriginalFormat: boolean;
  readonly findings: readonly Finding[];
}

const UNREAD = {
  identity: null,
  allowed: translateOptionsOf({}),
  deployedWith: new Map<string, string>(),
  isOriginalFormat: false,
};

export function isLabel(name: string): boolean {
  return LABEL.test(name) && !name.includes('--');
}

/** Parses a folder name of the form `tenant--module--version`. Returns null for any other name. */
export function identityOfFolderName(folderName: string): PackageIdentity | null {
  const parts = folderName.split('--');
  const [tenant, module, version] = parts;
  if (parts.length !== 3 || !parts.every(isLabel)) return null;
  return tenant === undefined || module === undefined || version === undefined
    ? null
    : { tenant, module, version };
}

/** Reads the labels from `package.yaml`, or from the folder's name if there is no such file. */
export function readIdentity(files: readonly PackageFile[], folderName: string | undefined): IdentityReading {
  const file = files.find(({ path }) => path === PACKAGE_FILE);
  if (file !== undefined) return readLabels(file, folderName);
  const identity = folderName === undefined ? null : identityOfFolderName(folderName);
  const plain = { ...UNREAD, identity, allowed: { ...UNREAD.allowed, calendars: [] } };
  if (identity !== null) return { findings: [], ...plain };
  const named =
    folderName === undefined
      ? ''
      : ` and the folder's name ${quoteText(folderName)} is not tenant--module--version`;
  const message = `There is no package.yaml with labels${named}.`;
  return {
    findings: [{ code: 'SUTRA.PACKAGE.LABEL_MISSING', severity: 'error', message, place: {} }],
    ...plain,
  };
}

function readLabels(file: PackageFile, folderName: string | undefined): IdentityReading {
  const yaml = new YamlFile(file, format);
  const { findings } = yaml;
  const mapping = YamlMapping.rootOf(yaml, PACKAGE_FILE);
  if (mapping === null) return { ...UNREAD, findings };
  const root = fillForm<unknown, typeof ownForm.fields>(
    mapping,
    mapping.has('engine') ? originalPackageForm : ownForm,
    null,
  );
  checkCodeChannel(root);
  const { labels, environment, engine, searchable, retention, versions } = root.values;
  const reading = {
    allowed: translateOptionsOf(root.values),
    deployedWith: root.values['deployed-with'] ?? new Map<string, string>(),
    environment: new Set(environment?.keys()),
    isOriginalFormat: engine !== null,
    findings,
  };
  if (labels === null || yaml.errorCount > 0) return { identity: null, ...reading };
  const named = folderName === undefined ? null : identityOfFolderName(folderName);
  if (named !== null && labelNames.some((name) => named[name] !== labels.value[name])) {
    const message = `the folder's name ${quoteText(folderName ?? '')} says otherwise than the labels, which hold`;
    yaml.note('warning', 'SUTRA.PACKAGE.LABEL_MISMATCH', message, labels.place);
  }
  return {
    identity: labels.value,
    searchable: searchable ?? new Map(),
    retention: retention ?? new Map(),
    versions: versions ?? undefined,
    noticeChannel: root.values['on-incident'] ?? undefined,
    ...reading,
    // After an error the calendars stay unknown, so that a faulty one is not also reported as missing.
    allowed: { ...reading.allowed, calendars: root.values.calendars ?? [] },
  };
}

/** Returns the files that are deployed, sorted by path, with a `package.yaml` that holds the labels. */
export function withLabels(files: readonly PackageFile[], identity: PackageIdentity): readonly PackageFile[] {
  if (files.some(({ path }) => path === PACKAGE_FILE)) return deployedFiles(files);
  const lines = labelNames.map((name) => `  ${name}: "${identity[name]}"\n`);
  const content = new TextEncoder().encode(`labels:\n${lines.join('')}`);
  return deployedFiles([...files, { path: PACKAGE_FILE, content }]);
}

/** Leaves out the scenarios, and sorts the rest by path. */
export function deployedFiles(files: readonly PackageFile[]): readonly PackageFile[] {
  return files
    .filter(({ path }) => !path.startsWith(`${SCENARIOS_FOLDER}/`))
    .sort((one, other) => (one.path < other.path ? -1 : 1));
}

/** Returns `dep-` and 24 hex digits of a hash over each file's path and SHA-256, so equal files give an equal id. */
export function deploymentIdOf(sortedFiles: readonly PackageFile[]): string {
  const whole = createHash('sha256');
  for (const { path, content } of sortedFiles) {
    const digest = createHash('sha256').update(content).digest('hex');
    // A path holds no control characters, so the list can be read in one way only.
    whole.update(`${path}\n${digest}\n`);
  }
  return `dep-${whole.digest('hex').slice(0, 24)}`;
}
