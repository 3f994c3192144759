/** Tells a person whose search has found nothing how the list compares values, and how far back it looks. */
import * as lists from '../../base/operate/list-filters.ts';
import type { Query } from '../api/client.ts';
import type { Retention } from '../api/responses.ts';
import { useApi } from '../api/use-api.ts';
import { query } from '../shell/location.ts';
import { formatPeriod } from './format.ts';

type Reach = (kept: (name: keyof Retention) => string, filter: Query) => string;

/** The other lists lose no rows with time. */
const REACH: Readonly<Record<string, Reach>> = {
  '/sutra/instances': (kept) =>
    `An ended instance is kept for ${kept('instanceMs')}, unless its process has a retention of its own. Its correlation keys end with it.`,
  '/sutra/user-tasks': (kept, { completed, completedBy }) => {
    if (String(completed) !== 'true' && !completedBy) return 'This list has only open tasks, however old.';
    return `A completed task is kept as long as its case. An ended case is usually kept for ${kept('instanceMs')}.`;
  },
  '/sutra/runs': (kept) =>
    `A run is kept for ${kept('runMs')} after it has succeeded, and a cancelled or unfinished one for ${kept('idleRunMs')} after its last change. A run with an open incident stays.`,
  '/sutra/external-tasks': () => 'This list has no completed tasks.',
  '/sutra/incidents': () => 'This list has only open incidents, however old.',
  '/sutra/operations': (kept) => `An operation is kept for ${kept('operationMs')} after its end.`,
  '/sutra/workers': (kept) =>
    `A worker is listed for a minute after its last request, and a registered one for ${kept('workerMs')}.`,
  '/admin/audit': (kept) => `An entry is kept for ${kept('auditMs')}.`,
};

const RANGE_RULE = 'A range includes its bounds, and a range of numbers matches no string.';

/** These filters do not compare a whole value exactly. */
const OWN_RULES: Readonly<Record<string, string>> = {
  valueFrom: RANGE_RULE,
  valueTo: RANGE_RULE,
  title: 'Any part of a title matches.',
  target: 'Any part of a target matches.',
  ends: 'An end matches by its whole name, code or id.',
  idSuffix: 'A short id matches the end of an id.',
};

/** Tasks show amounts in the way of the browser's locale, but a search takes them as they are stored. */
const GROUPED_NUMBER = /^-?\d+(?:[,\s'’][\d.,\s'’]+|\.\d{3}(?:[.,]\d+)*)$/;

const TEXT_FILTERS = new Set(
  Object.values<lists.ListFilters>(lists).flatMap((list) =>
    Object.keys(list).filter((name) => list[name]?.type === 'text'),
  ),
);

function periodOf(retentionMs: number | null): string {
  return retentionMs === null ? 'ever' : formatPeriod(retentionMs);
}

export function SearchReach({ url, filter = {} }: { url: string; filter?: Query }) {
  // The person's own filters are in the address, unlike those that the page sets.
  const given = Object.keys(query()).filter((name) => filter[name] && name !== 'order');
  const hasPeriod = Boolean(filter['createdAfter'] ?? filter['createdBefore']);
  const reach = given.length > 0 || hasPeriod ? REACH[url] : undefined;
  const retention = useApi<Retention>(reach ? '/sutra/retention' : null, 'never').data;
  const ownRules = [...new Set(given.flatMap((name) => OWN_RULES[name] ?? []))];
  const sentences = [
    ...ownRules,
    given.some((name) => TEXT_FILTERS.has(name) && !(name in OWN_RULES)) &&
      `${ownRules.length > 0 ? 'In the other fields, only' : 'Only'} whole values match, with the same capitals.`,
    GROUPED_NUMBER.test(String(filter['value'])) && 'Write a number as in 1234.5, without separators.',
    retention && reach?.((name) => periodOf(retention[name]), filter),
  ];
  return <small class="search-reach">{sentences.filter(Boolean).join(' ')}</small>;
}
