/** Turns the filters of the API's lists into command-line options. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import * as lists from '../../base/operate/list-filters.ts';
import type { Query } from '../client/engine-client.ts';
import { uuid } from './command.ts';

export interface Filter {
  readonly option: Option;
  /** Turns the option's value into query parameters of the route. */
  readonly query: (value: unknown) => Query;
}

type Options = Readonly<Record<string, unknown>>;

/** Returns an option for each filter of a list. A command that sets a filter itself names it in `except`. */
export function filtersOf<List extends lists.ListFilters>(
  list: List,
  ...except: readonly (keyof List)[]
): readonly Filter[] {
  return Object.entries(list).flatMap(([name, row]) => {
    if (row.option === null || except.includes(name)) return [];
    const filter = optionFor(name, row.option, helpOf(row));
    if (row.type === 'uuid') filter.option.argParser(uuid);
    if (row.opposite === undefined) return [filter];
    const opposite = new Option(row.opposite, `the opposite of ${row.option}`).conflicts(
      filter.option.attributeName(),
    );
    return [filter, { option: opposite, query: () => ({ [name]: 'false' }) }];
  });
}

function optionFor(parameter: string, flags: string, help: string): Filter {
  return { option: new Option(flags, help), query: (value) => ({ [parameter]: String(value) }) };
}

/** The help has the first sentence of the filter's meaning, and the values that it takes. */
function helpOf({ type, meaning }: lists.ListFilter): string {
  const sentence = meaning.replace(/\.(?: .*)?$/, '').replaceAll('`', '');
  const help = sentence.charAt(0).toLowerCase() + sentence.slice(1);
  if (typeof type !== 'string') return `${help} (${type.join(', ')})`;
  return type === 'instant' ? `${help}, such as 2026-03-01T10:00:00Z` : help;
}

const byAlias: Filter = {
  option: new Option(
    '--alias <name=value>',
    'only with this correlation key; an instance that has ended has none',
  ).argParser(alias),
  query: (value) => {
    const [aliasName, aliasValue] = splitAlias(String(value));
    return { aliasName, aliasValue };
  },
};

export const instanceFilters = [...filtersOf(lists.instances), byAlias];

/** No command changes an instance that these filters match. */
const OF_ENDED = ['ends', 'endedAfter'] as const;

export const failedInstanceFilters = filtersOf(lists.instances, 'status', 'stuck', 'ids', ...OF_ENDED);

/** The statuses of instances that have not ended. */
export const OPEN_STATUSES = ['running', 'failed'] as const;

/** These select the instances that are migrated, moved or cancelled. */
export const openInstanceFilters: readonly Filter[] = [
  {
    option: new Option('--status <status>', 'only in this status').choices(OPEN_STATUSES),
    query: (value) => ({ status: String(value) }),
  },
  ...filtersOf(lists.instances, 'status', 'ids', ...OF_ENDED),
];

export const timingFilters = [
  optionFor('to', '--to <instant>', 'the end of the period, such as 2026-03-01T10:00:00Z; default: now'),
  ...filtersOf(lists.timings),
];

export const userTaskFilters = [
  ...filtersOf(lists.userTasks),
  optionFor('order', '--order <order>', 'created (the default), due or priority'),
];

export function addFilters(command: Command, filters: readonly Filter[]): Command {
  for (const { option } of filters) command.addOption(option);
  return command;
}

function given(filters: readonly Filter[], options: Options): readonly (readonly [Filter, unknown])[] {
  return filters
    .map((filter) => [filter, options[filter.option.attributeName()]] as const)
    .filter(([, value]) => value !== undefined);
}

export function hasFilter(filters: readonly Filter[], options: Options): boolean {
  return given(filters, options).length > 0;
}

export function queryOf(filters: readonly Filter[], options: Options): Query {
  const parts = given(filters, options).map(([{ query }, value]) => query(value));
  return parts.reduce<Query>((all, part) => ({ ...all, ...part }), {});
}

function alias(text: string): string {
  const [name, value] = splitAlias(text);
  if (name !== '' && value !== '') return text;
  throw new InvalidArgumentError('It must be name=value, such as orderId=A-17.');
}

/** Splits `name=value` at the first `=`, because only the value may contain one. */
function splitAlias(text: string): readonly [name: string, value: string] {
  const at = text.indexOf('=');
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}
