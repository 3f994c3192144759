/** Decides for one row whether erasure deletes it, reports it, or has nothing to do with it. */
import type { KeptReason } from '../../../base/operate/kept-reasons.ts';
import { covers, type Scope, type ScopeEntry } from '../../ports/scope.ts';
import type { SearchedRow } from '../../store/erasure/searched-rows.ts';
import { valueIdOf } from '../../store/instances/values.ts';
import type { AddresseeOptions, Addressees } from './addressees.ts';
import { fieldsWithValue, mentionOfAny, personPrintOf, type PersonPrint, type Print } from './mentions.ts';
import { columnText, deliveryOf, payloadJson, queryJson } from './stored-message.ts';

/** The hashes for which an erasure searches. */
export interface Sought {
  readonly prints: readonly Print[];
  readonly person: PersonPrint | null;
}

export interface Mention {
  readonly reason: KeptReason;
  /** The columns that have one of the values. */
  readonly columns: readonly string[];
}

/** The engine's own rows are full of small numbers. There, a shorter value counts only as a whole column or in its own field. */
const MIN_FREE_LENGTH = 4;

/** These columns hold labels of the package, which say nothing about a person. */
const LABELS: ReadonlySet<string> = new Set(['tenant', 'module', 'version', 'deployment_id']);

type Finder = (text: string) => boolean;

const fieldsOf = ({ person }: Sought): ReturnType<typeof fieldsWithValue> =>
  person === null ? () => 'none' : fieldsWithValue(person);

/** Makes the judge of the rows that are no inputs. Erasure deletes none of them. */
export function storedRowJudge(sought: Sought): (row: SearchedRow) => Mention | null {
  const short = sought.prints.filter(({ length }) => length < MIN_FREE_LENGTH);
  const isShortValue: Finder = (text) =>
    short.some(({ length, hash }) => length === text.length && hash === valueIdOf(text));
  const mentions = mentionOfAny(sought.prints.filter(({ length }) => length >= MIN_FREE_LENGTH));
  const fields = fieldsOf(sought);
  const finds: Finder = (text) => mentions(text) || isShortValue(text) || fields(text) !== 'none';
  return (row) => sameText(columnsWith(row, finds));
}

/** Makes the judge of messages and operations. It returns `erase` for a row that is certainly the person's. */
export function inputJudge(
  deployments: AddresseeOptions['deployments'],
  addressees: Addressees,
  sought: Sought,
): (row: SearchedRow) => Promise<Mention | 'erase' | null> {
  const mentions = mentionOfAny(sought.prints);
  const fieldsIn = fieldsOf(sought);
  return async (row) => {
    const columns = columnsWith(row, mentions);
    const delivery = deliveryOf(row);
    if (delivery === null) return row.isErasable && selects(row, sought.person) ? 'erase' : sameText(columns);
    const route = deployments.route(delivery.tenant, delivery.module, delivery.channel);
    const json = payloadJson(delivery, route?.channel);
    const claim = await addressees.claimOn(row, delivery);
    const fields = fieldsIn(queryJson(delivery) + json);
    if (fields === 'all' && claim !== 'theirs' && (await addressees.reachesOther(row, delivery)))
      return { reason: 'other-addressee', columns: [...columns, 'body'] };
    // A message that also names other people, such as a list of payments, is not erased.
    if (fields === 'all' || (claim === 'theirs' && fields === 'none')) return 'erase';
    return sameText(claim !== null || mentions(json) ? [...columns, 'body'] : columns);
  };
}

function sameText(columns: readonly string[]): Mention | null {
  return columns.length === 0 ? null : { reason: 'same-text', columns };
}

function selects(operation: SearchedRow, person: PersonPrint | null): boolean {
  const { variable, value } = filterOf(operation);
  return variable === person?.name && personPrintOf('', String(value)).hash === person?.hash;
}

/**
 * Returns the scope that a caller needs for a row. It is all tenants if the row's tenant is unknown, and null for an operation
 * on another tenant.
 */
export function placeOf(row: SearchedRow): ScopeEntry | null {
  const { tenant = row.tenant, module = row.module } = filterOf(row);
  return tenant === row.tenant ? { tenant, module, channels: null } : null;
}

export function isWithin(scope: Scope, row: SearchedRow): boolean {
  const place = placeOf(row);
  return place !== null && covers(scope, place);
}

/** Returns the filter of an operation, and an empty one for any other row. */
function filterOf(row: SearchedRow): Readonly<Record<string, string | undefined>> {
  const request = row.table.name === 'operation' ? columnText(row, 'request') : null;
  return request === null ? {} : ((JSON.parse(request) as { filter?: Record<string, string> }).filter ?? {});
}

function columnsWith(row: SearchedRow, finds: Finder): readonly string[] {
  return Object.keys(row.values).filter((column) => !LABELS.has(column) && finds(searchedText(row, column)));
}

/** A stored reply has its body in base64. */
function searchedText(row: SearchedRow, column: string): string {
  const text = columnText(row, column) ?? '';
  if (column !== 'reply') return text;
  const { bodyBase64 = '', ...rest } = JSON.parse(text) as { bodyBase64?: string };
  return `${JSON.stringify(rest)}\n${Buffer.from(bodyBase64, 'base64').toString()}`;
}
