/**
 * A package is identified by its labels, from `package.yaml` or the folder's name, and by its deployment id.
 *
 * If a package has no `package.yaml`, one is generated from the folder's name. So the id always covers the labels, and stored
 * files compile without the folder's name.
 */
import { createHash } from 'node:crypto';
import type { Finding } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import { asNamedEdition, hasBehaviour, NAMED_EDITIONS, NAMED_IN_FORMAT_4, type Edition } from '../edition.ts';
import type { PackageFile, PackageIdentity } from '../model/package-model.ts';
import { newKey } from '../new-keys.ts';
import { channelNameProblem } from '../notations/bpmn/q-values.ts';
import { unsupportedIn } from '../notations/original-words.ts';
import { YamlFile, type YamlCodes, type YamlEntry } from '../notations/yaml/reader.ts';
import { DIALECTS } from '../vendors/stated-dialect.ts';
import type { TranslateOptions } from '../vendors/translate.ts';
import { readEnvironmentNames } from './environment.ts';
import { readRetention, type WrittenRetention } from './retention.ts';
import { readSearchable, type SearchablePaths } from './searchable.ts';

export const PACKAGE_FILE = 'package.yaml';
/** This folder holds the package's tests. It is not deployed, so a change in it makes no new deployment. */
export const SCENARIOS_FOLDER = 'scenarios';

const labelNames = ['tenant', 'module', 'version'] as const;
/** A tenant, a module or a version. It is safe in a URL, a file name and an address without escaping. */
export const LABEL = /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/;
export const LABEL_RULE =
  '1 to 63 letters, digits, ".", "_" or "-", with a letter or digit first and last, without "--"';

const PACKAGE_KEYS = [
  'labels',
  'edition',
  'dialect',
  'unbound-tasks',
  'listeners',
  'deployed-with',
  'searchable',
  'retention',
  'history-time-to-live',
  'environment',
  'engine',
];

const yamlCodes: YamlCodes = {
  yamlInvalid: 'SUTRA.PACKAGE.YAML_INVALID',
  keyUnknown: 'SUTRA.PACKAGE.KEY_UNKNOWN',
  keyMissing: 'SUTRA.PACKAGE.LABEL_MISSING',
  valueInvalid: 'SUTRA.PACKAGE.VALUE_INVALID',
};

export interface IdentityReading {
  readonly identity: PackageIdentity | null;
  /** The key `edition` of `package.yaml`. */
  readonly namedEdition?: Edition | undefined;
  /** These options say how the models of other engines are read. */
  readonly allowed: TranslateOptions;
  /** `deployed-with` maps the path of each file that was carried over to the id of its original deployment. */
  readonly deployedWith: ReadonlyMap<string, string>;
  readonly searchable?: SearchablePaths;
  readonly retention?: WrittenRetention;
  /** The variables that `channels.yaml` may use. */
  readonly environment?: ReadonlySet<string>;
  /** The package has `engine: {minContract: 1}`, so a construct with two meanings has that of the original format. */
  readonly isOriginalFormat: boolean;
  readonly findings: readonly Finding[];
}

export function isLabel(text: string): boolean {
  return LABEL.test(text) && !text.includes('--');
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
export function readIdentity(
  files: readonly PackageFile[],
  folderName: string | undefined,
  edition?: Edition,
): IdentityReading {
  const file = files.find(({ path }) => path === PACKAGE_FILE);
  if (file !== undefined) return readLabels(file, folderName, edition);
  const identity = folderName === undefined ? null : identityOfFolderName(folderName);
  const plain = {
    identity,
    allowed: readAllowed(null, edition),
    deployedWith: new Map<string, string>(),
    isOriginalFormat: false,
  };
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

function readLabels(
  file: PackageFile,
  folderName: string | undefined,
  storedEdition: Edition | undefined,
): IdentityReading {
  const yaml = new YamlFile(file, { fileKind: 'package', ...yamlCodes });
  const root = yaml.root('package.yaml');
  const namedEdition = readEdition(root);
  const edition = namedEdition ?? storedEdition;
  const keys = [...PACKAGE_KEYS];
  if (hasBehaviour({ edition }, 'code-as-work')) keys.push('scripts', 'connectors', 'code-channel');
  // `name` and `entryProcesses` have no effect, here or in the original format.
  if (root?.has('engine') === true && hasBehaviour({ edition }, 'original-messages'))
    keys.push('name', 'entryProcesses');
  root?.refuseUnknownKeys(keys, { labels: labelNames }, unsupportedIn('package'));
  const declared = { searchable: readSearchable(root), retention: readRetention(root) };
  const channels = { environment: readEnvironmentNames(root), isOriginalFormat: readFormat(root) };
  const allowed = readAllowed(root, edition);
  const origins = root?.entry('deployed-with', 'deployed-with');
  const deployedWith = new Map((origins?.keys() ?? []).map((path) => [path, origins?.text(path) ?? '']));
  if (root !== null && !root.has('labels')) root.missing('labels');
  const labels = root?.entry('labels', 'labels');
  labels?.refuseUnknownKeys(labelNames, {}, channels.isOriginalFormat ? unsupportedIn('labels') : undefined);
  const [tenant, module, version] = labelNames.map((name) => {
    if (labels === undefined) return undefined;
    if (!labels.has(name)) labels.missing(name);
    const label = labels.text(name);
    if (label === undefined || isLabel(label)) return label;
    labels.error(
      'SUTRA.PACKAGE.LABEL_INVALID',
      `the label ${name} is ${quoteText(label)}; it must be ${LABEL_RULE}`,
      name,
    );
    return undefined;
  });
  if (tenant === undefined || module === undefined || version === undefined || yaml.errorCount > 0) {
    return { identity: null, namedEdition, allowed, deployedWith, findings: yaml.findings, ...channels };
  }
  const named = folderName === undefined ? null : identityOfFolderName(folderName);
  const identity = { tenant, module, version };
  if (named !== null && labelNames.some((name) => named[name] !== identity[name])) {
    const message = `the folder's name ${quoteText(folderName ?? '')} says otherwise than the labels, which hold`;
    yaml.note('warning', 'SUTRA.PACKAGE.LABEL_MISMATCH', message, labels?.offset ?? 0);
  }
  return { identity, namedEdition, allowed, deployedWith, ...declared, findings: yaml.findings, ...channels };
}

function readEdition(root: YamlEntry | null): Edition | undefined {
  if (root?.has('edition') !== true) return undefined;
  const named = asNamedEdition(root.node('edition')?.toJSON());
  if (named === undefined)
    root.error(
      yamlCodes.valueInvalid,
      `edition must be one of the numbers ${NAMED_EDITIONS.join(', ')}`,
      'edition',
    );
  else if (!NAMED_IN_FORMAT_4.includes(named)) root.file.findings.push(newKey(`edition: ${named}`));
  return named;
}

function readAllowed(root: YamlEntry | null, edition: Edition | undefined): TranslateOptions {
  const newer = hasBehaviour({ edition }, 'kept-listeners') ? (['ignore-unsupported'] as const) : [];
  const runners = ['translate', 'worker'] as const;
  const codeChannel = root?.text('code-channel');
  const unboundTasks = root?.choice('unbound-tasks', ['refuse', 'external-task'] as const) ?? 'refuse';
  const problem =
    codeChannel === undefined
      ? null
      : unboundTasks === 'refuse'
        ? 'needs unbound-tasks: external-task'
        : channelNameProblem(codeChannel);
  if (problem !== null) root?.error('SUTRA.PACKAGE.VALUE_INVALID', `code-channel ${problem}`, 'code-channel');
  root?.markNewKey('dialect');
  return {
    dialect: root?.choice('dialect', DIALECTS),
    unboundTasks,
    listeners: root?.choice('listeners', ['refuse', 'ignore', ...newer] as const) ?? 'refuse',
    scripts: root?.choice('scripts', runners),
    connectors: root?.choice('connectors', runners),
    codeChannel,
    ...(root?.boolean('history-time-to-live') === true && { usesTimeToLive: true }),
  };
}

/** Whether the package says that it is written in the original format, of which 1 is the only level. */
function readFormat(root: YamlEntry | null): boolean {
  const engine = root?.entry('engine', 'engine');
  engine?.refuseUnknownKeys(['minContract']);
  if (engine?.has('minContract') === false) engine.missing('minContract');
  return engine?.integer('minContract', 1, 1) === 1;
}

/** Returns the files that are deployed, sorted by path, with a `package.yaml` that holds the labels. */
export function withLabels(files: readonly PackageFile[], identity: PackageIdentity): readonly PackageFile[] {
  const all = files.filter(({ path }) => !path.startsWith(`${SCENARIOS_FOLDER}/`));
  if (!all.some(({ path }) => path === PACKAGE_FILE)) {
    const lines = labelNames.map((name) => `  ${name}: "${identity[name]}"\n`);
    all.push({ path: PACKAGE_FILE, content: new TextEncoder().encode(`labels:\n${lines.join('')}`) });
  }
  return all.sort((one, other) => (one.path < other.path ? -1 : 1));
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
