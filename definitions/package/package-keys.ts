/** The keys of `package.yaml` other than the labels. */
import { quoteText } from '../../base/quote-text.ts';
import { isValuePath, PATH_RULE } from '../data/values/value-path.ts';
import { channelNameProblem } from '../notations/bpmn/q-values.ts';
import {
  form,
  optional,
  required,
  unlisted,
  type Filled,
  type PartialValues,
} from '../notations/yaml/forms.ts';
import { mapOf, placed, shortOrLong, type Kind } from '../notations/yaml/kinds.ts';
import { anything, choice, flag, integer, matching, text, textList } from '../notations/yaml/scalars.ts';
import { DIALECTS } from '../vendors/stated-dialect.ts';
import type { TranslateOptions } from '../vendors/translate.ts';
import { calendars } from './calendars.ts';
import { MAX_SEARCHABLE_PATHS, type SearchablePath, type SearchablePaths } from './searchable.ts';

const audit: Kind<boolean> = {
  ...flag,
  read: (value) =>
    value.isMapping
      ? value.invalid(
          'audit with settings belongs to the original format and is not supported; the history is always kept in the database, and audit: true or <q:audit payload="true"/> adds the data to it',
        )
      : flag.read(value, null),
};

/** Files with 5 or 6 mean the same without the key. A file with a lower number was written for other rules. */
const edition: Kind<5 | 6> = {
  what: '5 or 6',
  schema: { enum: [5, 6] },
  read: (value) => {
    const { scalar } = value;
    if (scalar === 5 || scalar === 6) return scalar;
    return value.invalid(
      typeof scalar === 'number' && scalar < 5
        ? `edition ${scalar} is no longer supported; remove the key, and check the package against the section "Packages" of the manual's page on upgrading (docs/upgrading.md#packages)`
        : 'edition has no effect, and only 5 and 6 are accepted; remove the key',
    );
  },
};

/** A package may not read the variables that begin with `SUTRA_`, which are the engine's settings. */
const environment = textList(
  (name) => /^(?!SUTRA_)[A-Za-z_]\w{0,199}$/.test(name),
  'environment must be a list of the names of variables, such as [BROKER_HOST]; none may begin with SUTRA_',
);

const searchablePath: Kind<string> = {
  ...text,
  read: (value) =>
    typeof value.scalar === 'string' && isValuePath(value.scalar)
      ? value.scalar
      : value.invalid(`a path of searchable must be ${PATH_RULE}`),
};

const searchableEntry = shortOrLong(
  searchablePath,
  form({
    path: required(searchablePath, 'The path, such as `order.orderId`.'),
    plain: optional(
      flag,
      'Whether its values stay readable under encryption, for ranges and reports. Default: false.',
    ),
  }),
);

const searchable: Kind<SearchablePaths> = {
  what: 'a list',
  schema: { type: 'array', items: searchableEntry.schema },
  read: (value) => {
    const items = value.items(() => value.what);
    if (items === null || items.length > MAX_SEARCHABLE_PATHS)
      return value.invalid(
        `searchable must be a list of at most ${MAX_SEARCHABLE_PATHS} paths, such as [order.orderId]`,
      );
    const paths = new Map<string, SearchablePath>();
    for (const item of items) {
      const entry = searchableEntry.read(item, null);
      if (entry === null) continue;
      const path = typeof entry === 'string' ? entry : entry.path;
      const isPlain = typeof entry !== 'string' && entry.plain === true;
      if (paths.get(path)?.isPlain === !isPlain)
        item.invalid(`searchable lists ${quoteText(path)} both as plain and as not plain`);
      paths.set(path, { place: item.place(), isPlain });
    }
    return paths;
  },
};

const listeners = choice(['refuse', 'ignore', 'ignore-unsupported']);

const version = form({
  number: required(integer(1, 2 ** 31 - 1), 'The number of the version.'),
  key: optional(
    matching(/^\d{1,39}$/, 'key must be a string of digits'),
    'The key that the version already has.',
  ),
});

const unboundTasks = choice(['refuse', 'external-task']);
const runner = choice(['translate', 'worker']);

export const packageFields = {
  edition: unlisted(edition),
  dialect: optional(choice(DIALECTS), 'The engine whose rules the BPMN files follow.'),
  'strict-conditions': optional(
    flag,
    'Whether a condition that gives null raises an incident, instead of counting as false. Default: true, and in the file of another engine that engine’s rule.',
  ),
  'stable-keys': optional(
    flag,
    'Whether an idempotency key follows from the place of its step, so that a restore gives it to no other step. Default: true.',
  ),
  audit: optional(
    audit,
    'Whether the history records the inputs and results of the steps of all processes, unless a process or a step turns that off.',
  ),
  environment: optional(environment, 'The environment variables that `channels.yaml` may read.'),
  searchable: optional(searchable, 'The paths into variables whose values the engine indexes.'),
  retention: optional(mapOf(placed(text)), 'How long ended instances are kept, by process id.'),
  calendars: optional(
    calendars,
    'The open days on which timers count and fire, by the name that a timer gives as `calendar`.',
  ),
  'on-incident': optional(placed(text), 'The channel that gets a notice of each new incident.'),
  'history-time-to-live': optional(flag, "Whether a model's `historyTimeToLive` sets its retention."),
  'unbound-tasks': optional(unboundTasks, "Whether other engines' code is refused, or goes to workers."),
  listeners: optional(listeners, 'Whether listeners that cannot run are refused or left out.'),
  scripts: optional(runner, "Who runs other engines' simple scripts."),
  connectors: optional(runner, "Who runs Camunda's HTTP connectors."),
  'code-channel': optional(text, 'The one channel for all code that goes to workers.'),
  'deployed-with': optional(mapOf(text), 'The Camunda APIs record here where each file was first deployed.'),
  versions: optional(mapOf(version), 'The Camunda 8 API records here the version of each definition.'),
  engine: optional(
    form({ minContract: required(integer(1, 1), 'The level of the original format.') }),
    'Marks a package in the original format.',
  ),
};

const ignored = optional(anything, 'It is accepted beside `engine`, and has no effect.');

/** The original format has these keys too. */
export const originalFields = { name: ignored, entryProcesses: ignored };

type Values = PartialValues<typeof packageFields>;

export function checkCodeChannel(root: Filled<typeof packageFields, Values>): void {
  const { 'code-channel': name, 'unbound-tasks': unbound } = root.values;
  if (name === null) return;
  const problem =
    unbound === 'external-task' ? channelNameProblem(name) : 'needs unbound-tasks: external-task';
  if (problem !== null) root.refuse('code-channel', problem);
}

export function translateOptionsOf(values: Partial<Values>): TranslateOptions {
  return {
    dialect: values.dialect ?? undefined,
    unboundTasks: values['unbound-tasks'] ?? 'refuse',
    listeners: values.listeners ?? 'refuse',
    scripts: values.scripts ?? undefined,
    connectors: values.connectors ?? undefined,
    codeChannel: values['code-channel'] ?? undefined,
    ...(typeof values['strict-conditions'] === 'boolean' && {
      stopsAtNullConditions: values['strict-conditions'],
    }),
    ...(typeof values['stable-keys'] === 'boolean' && { hasStableKeys: values['stable-keys'] }),
    ...(typeof values.audit === 'boolean' && { auditsPackage: values.audit }),
    ...(values['history-time-to-live'] === true && { usesTimeToLive: true }),
  };
}
