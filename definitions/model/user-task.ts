/** This file defines the settings of a user task, and the values that each one takes. */
import type { Place } from '../../base/engine-error.ts';
import { toText } from '../data/values/number-text.ts';
import { isFeelNumber } from '../data/values/number.ts';
import { Temporal, type Context, type Value } from '../data/values/value.ts';
import type { CompiledExpression } from '../feel.ts';
import { constantOf } from './constant-values.ts';
import { timeOfValue, timerKindOf } from './time/timer-text.ts';
import { firstTimesOf } from './time/timer-times.ts';

/** These are the settings of one open task. A setting is absent if the model has none, or if its expression gave null. */
export interface UserTaskFacts {
  /** The title came from this secret, so only those who may complete the task see it. */
  readonly titleHiddenBy?: string;
  readonly descriptionHiddenBy?: string;
  readonly title?: string;
  readonly description?: string;
  readonly assignee?: string;
  readonly candidateUsers?: readonly string[];
  readonly candidateGroups?: readonly string[];
  /** These users cannot get or complete the task. Even an empty list demands that a completion names its user. */
  readonly excludedUsers?: readonly string[];
  /** Milliseconds since the epoch, as is `followUp`. */
  readonly due?: number;
  readonly followUp?: number;
  readonly priority?: number;
  readonly formKey?: string;
}

/** A setting has the same name as its attribute in `q:userTask`. */
export type UserTaskSetting = Exclude<keyof UserTaskFacts, `${string}HiddenBy`>;

export interface LiteralSetting {
  readonly setting: UserTaskSetting;
  readonly text: string;
  readonly place: Place;
}

export interface UserTaskDetails {
  /** Lint reads the settings that are plain text from here, because it needs their places. */
  readonly literals?: readonly LiteralSetting[];
  /** A setting that is a string is a literal. */
  readonly settings: readonly (readonly [UserTaskSetting, string | CompiledExpression])[];
  /** The id of a form that the package has. */
  readonly formId: string | null;
  /** The form key is the id of a form, whose latest version may be in `SHARED_FORMS_MODULE`. */
  readonly takesLatestForm?: true;
  /** This variable takes the name of the user who completes the task. */
  readonly completedBy?: string;
  /** This variable takes all submitted values. Without it, each becomes a variable. */
  readonly output?: string;
  /** A form-js schema that is written in the model itself. */
  readonly inlineForm: Context | null;
  /** This is the literal description, or else the documentation. It is the same for every task, so no snapshot holds it. */
  readonly description: string | null;
}

/** With these settings on a start event, people can start the process by a request. */
export interface RequestSettings {
  /** Without a form, a request has no fields. */
  readonly formId: string | null;
  /** Operators need none of these groups. */
  readonly candidateGroups: readonly string[];
  /** This variable takes the requester's name. */
  readonly startedBy: string | null;
}

/** This module of each tenant holds the forms that were uploaded to a Camunda API without a model. */
export const SHARED_FORMS_MODULE = 'camunda-forms';

export const TASK_LISTENER_EVENTS = ['creating', 'assigning', 'updating', 'completing', 'canceling'] as const;
export type TaskListenerEvent = (typeof TASK_LISTENER_EVENTS)[number];

/** A listener may correct these settings. The keys are Camunda's names for them. */
export const CORRECTED_SETTINGS = {
  assignee: 'assignee',
  candidateUsers: 'candidateUsers',
  candidateGroups: 'candidateGroups',
  dueDate: 'due',
  followUpDate: 'followUp',
  priority: 'priority',
} as const satisfies Record<string, UserTaskSetting>;

/** The prefix of the headers that tell a listener of its task. */
export const LISTENER_HEADER = 'io.camunda.zeebe:';
/** The key in a listener's result under which `denied` and `corrections` stand. */
export const LISTENER_RESULT = '@result';

export interface Form {
  readonly id: string;
  /** This is null if the form is written in a model. */
  readonly path: string | null;
  /** The library form-js renders this schema. */
  readonly schema: Context;
  /** If the form was generated from a JSON Schema, completions are checked against that schema instead of `schema`. */
  readonly jsonSchema: Context | null;
}

/** A key is a form's id, or Camunda 7's `camunda-forms:deployment:<file>`. Returns null for a form of another application. */
export function findForm(forms: Forms, key: string): Form | null {
  const fileName = /^camunda-forms:(?:deployment|app):(?:.*\/)?(.+)$/.exec(key)?.[1];
  if (fileName === undefined) return forms.get(key) ?? null;
  return [...forms.values()].find(({ path }) => path?.endsWith(`/${fileName}`) === true) ?? null;
}

/** The key is the form's id. */
export type Forms = ReadonlyMap<string, Form>;

export const DEFAULT_PRIORITY = 50;
export const MAX_USER_NAME_LENGTH = 255;
export const MAX_CANDIDATES = 100;
export const MAX_TITLE_LENGTH = 1_000;
export const MAX_DESCRIPTION_LENGTH = 10_000;

/** The years 1 to 9999, which the database and JSON dates both hold. */
const [FIRST_MS, LAST_MS] = [-62_135_596_800_000, 253_402_300_799_999];

interface Rule<Fact> {
  /** This completes the sentence "must be …". */
  readonly wanted: string;
  /** Returns undefined for an unusable value. `nowMs` is a function because reading a turn's time has a cost. */
  readonly read: (value: Value, nowMs: () => number) => Fact | undefined;
}

export function isUserName(name: string): boolean {
  return (
    name.trim() === name &&
    name !== '' &&
    name.length <= MAX_USER_NAME_LENGTH &&
    !/[\p{Cc}\p{Cs}]/u.test(name)
  );
}

function settingText(value: Value): string | undefined {
  if (isFeelNumber(value)) return toText(value);
  return typeof value === 'string' ? value.trim() : undefined;
}

function text(maxLength: number): Rule<string> {
  return {
    wanted: `a string of at most ${maxLength} characters`,
    read: (value) => {
      const read = settingText(value);
      return read?.isWellFormed() === true && read.length <= maxLength && !read.includes('\0')
        ? read
        : undefined;
    },
  };
}

const name: Rule<string> = {
  wanted: `a name of at most ${MAX_USER_NAME_LENGTH} printable characters`,
  read: (value) => [settingText(value)].find((read) => read !== undefined && isUserName(read)),
};

const names: Rule<readonly string[]> = {
  wanted: `at most ${MAX_CANDIDATES} names, in a list or with commas between them`,
  read: (value) => {
    const texts = ([value] as unknown[]).flat(2).map((item) => settingText((item ?? '') as Value));
    if (texts.includes(undefined)) return undefined;
    const all = new Set(texts.flatMap((one = '') => one.split(',')).map((one) => one.trim()));
    all.delete('');
    return all.size <= MAX_CANDIDATES && [...all].every(isUserName) ? [...all] : undefined;
  },
};

/** A missing name must not pass for "nobody". */
const completeNames: Rule<readonly string[]> = {
  wanted: `${names.wanted}, none of them null or empty`,
  read: (value, nowMs) => {
    const isComplete = entriesOf(value).every((entry) => entry.split(',').every((one) => one.trim() !== ''));
    return isComplete ? names.read(value, nowMs) : undefined;
  },
};

function entriesOf(value: Value): readonly string[] {
  return ([value] as unknown[]).flat(2).map((item) => settingText(item as Value) ?? '');
}

/** A name with a comma, such as `Doe, Jane`, was read as several names. It is excluded if all its parts are. */
export function isExcluded({ excludedUsers }: UserTaskFacts, user: string): boolean {
  return excludedUsers !== undefined && partsOfName(user).every((part) => excludedUsers.includes(part));
}

export function partsOfName(user: string): string[] {
  return user.split(',').map((part) => part.trim());
}

const time: Rule<number> = {
  wanted: 'a date and time such as 2026-05-01T09:30:00Z, or a duration such as P2D',
  read: (value, nowMs) => {
    const written = value instanceof Temporal ? value.text : value;
    if (typeof written !== 'string') return undefined;
    const kind = timerKindOf(written.trim());
    const isDuration = value instanceof Temporal && kind === 'duration';
    // Camunda 7's reading is the widest: it takes a date alone, and a time without a zone, as UTC.
    const read = kind === 'cycle' ? null : timeOfValue(kind, isDuration ? value : written.trim(), 'camunda7');
    if (read === null || typeof read === 'string') return undefined;
    const atMs = Math.floor(firstTimesOf(read, kind === 'date' ? 0 : nowMs(), 'later')?.dueAtMs ?? NaN);
    return atMs >= FIRST_MS && atMs <= LAST_MS ? atMs : undefined;
  },
};

const priority: Rule<number> = {
  wanted: 'a whole number of at most 9 digits',
  read: (value) => (/^-?\d{1,9}$/.test(settingText(value) ?? '') ? Number(settingText(value)) : undefined),
};

export const USER_TASK_SETTINGS: {
  readonly [Name in UserTaskSetting]-?: Rule<NonNullable<UserTaskFacts[Name]>>;
} = {
  title: text(MAX_TITLE_LENGTH),
  description: text(MAX_DESCRIPTION_LENGTH),
  assignee: name,
  candidateUsers: names,
  candidateGroups: names,
  excludedUsers: completeNames,
  due: time,
  followUp: time,
  priority,
  formKey: text(MAX_TITLE_LENGTH),
};

export const USER_TASK_SETTING_NAMES = Object.keys(USER_TASK_SETTINGS) as readonly UserTaskSetting[];

export const ASSIGNING_SETTINGS: readonly UserTaskSetting[] = [
  'assignee',
  'candidateUsers',
  'candidateGroups',
];

/**
 * Lists the expressions that choose a task's people. It lists none if the model names somebody, or if all are constants, as in
 * `assignee: =null`, which says that the task is for operators.
 */
export function computedPeopleOf({ details }: { readonly details?: UserTaskDetails }): readonly string[] {
  const sources = (details?.settings ?? []).filter(([setting]) => ASSIGNING_SETTINGS.includes(setting));
  if (sources.some(([, source]) => typeof source === 'string' && /[^\s,]/.test(source))) return [];
  return sources.flatMap(([setting, source]) =>
    typeof source === 'string' || constantOf(source) !== undefined ? [] : `${setting}: ${source.text}`,
  );
}

/** A setting that begins with `=` is FEEL. Any other is a literal. */
export function isSettingExpression(written: string): boolean {
  return /^\s*=/.test(written);
}

/** Says why a literal setting cannot be used, as the rest of a sentence. Returns null if it can. */
export function settingProblem(setting: UserTaskSetting, written: string): string | null {
  const { read, wanted } = USER_TASK_SETTINGS[setting];
  return read(written, () => 0) === undefined ? `must be ${wanted}` : null;
}

/** The names that a task may have for one person, as far as the task's tenant knows them. */
export interface PersonNames {
  readonly name: string;
  /** Only this person has had these names. */
  readonly own: readonly string[];
  /** Any name that folds to one of these may be the person's, unless it is among `others`. */
  readonly spellings: readonly string[];
  readonly others: readonly string[];
}

/** Normalisation can make a name 18 times as long, which no index would take. */
const MAX_FOLDED_LENGTH = 290;

/** Removes the differences of capitals, Unicode form and invisible characters. */
export function foldName(name: string): string {
  const visible = name.replace(/\p{Default_Ignorable_Code_Point}/gu, '').normalize('NFKC');
  const folded = visible.toLowerCase().toUpperCase().toLowerCase().normalize('NFKC');
  return folded.trim().slice(0, MAX_FOLDED_LENGTH).toWellFormed();
}

export function exclusionOf(
  excludedUsers: readonly string[],
  person: PersonNames,
): 'certain' | 'possible' | null {
  const isListed = (name: string): boolean => isExcluded({ excludedUsers }, name);
  if (person.own.some(isListed)) return 'certain';
  const others = person.others.filter(isListed).flatMap(partsOfName);
  const foldedParts = (names: readonly string[]): string[] => names.map(foldName).flatMap(partsOfName);
  const all = foldedParts(excludedUsers);
  const unexplained = foldedParts(excludedUsers.filter((name) => !others.includes(name)));
  const isSpelled = person.spellings
    .map(partsOfName)
    .some(
      (parts) =>
        parts.every((part) => all.includes(part)) && parts.some((part) => unexplained.includes(part)),
    );
  return isSpelled || isListed(person.name) ? 'possible' : null;
}
