/** Decides for one row whether erasure deletes it, reports it, or has nothing to do with it. */
import { covers, type Scope } from '../../ports/scope.ts';
import type { SearchedRow } from '../../store/erasure/searched-rows.ts';
import type { AddresseeOptions, Addressees } from './addressees.ts';
import { fieldsWithValue, mentionOfAny, mentionOfPrints } from './mentions.ts';
import { columnText, deliveryOf, payloadJson } from './stored-message.ts';

/** A person, as the value of a subject key. */
export interface Person {
  readonly name: string;
  readonly value: string;
}

/** The engine's own rows are full of small numbers. There, a shorter value counts only as a whole column or in its own field. */
const MIN_FREE_LENGTH = 4;

/** These columns hold labels of the package, which say nothing about a person. */
const LABELS: ReadonlySet<string> = new Set(['tenant', 'module', 'version', 'deployment_id']);

type Finder = (text: string) => boolean;

export class RowJudge {
  /** This is false if there is no value to search for. A message can still echo the id of an instance. */
  readonly hasValues: boolean;
  readonly #deployments: AddresseeOptions['deployments'];
  readonly #addressees: Addressees;
  readonly #person: Person | null;
  readonly #fields: ReturnType<typeof fieldsWithValue>;
  readonly #inInputs: readonly Finder[];
  readonly #elsewhere: readonly Finder[];

  constructor(deployments: AddresseeOptions['deployments'], addressees: Addressees, person: Person | null) {
    const values = [...addressees.values, ...(person === null ? [] : [person.value])];
    const prints = addressees.formerKeys();
    const isLong = ({ length }: { readonly length: number }): boolean => length >= MIN_FREE_LENGTH;
    this.hasValues = values.length + prints.length > 0;
    this.#deployments = deployments;
    this.#addressees = addressees;
    this.#person = person;
    this.#fields = person === null ? () => 'none' : fieldsWithValue(person.name, person.value);
    this.#inInputs = [mentionOfAny(values), mentionOfPrints(prints)];
    this.#elsewhere = [
      mentionOfAny(values.filter(isLong)),
      mentionOfPrints(prints.filter(isLong)),
      (text) => values.includes(text) || this.#fields(text) !== 'none',
    ];
  }

  /** Returns `erase` if the row must be deleted, or else the columns that mention one of the searched values. */
  async judge(row: SearchedRow): Promise<'erase' | readonly string[]> {
    if (row.table.searched?.isInput !== true) return columnsWith(row, this.#elsewhere);
    const columns = columnsWith(row, this.#inInputs);
    const delivery = deliveryOf(row);
    if (delivery === null) return row.isErasable && this.#selectsPerson(row) ? 'erase' : columns;
    const route = this.#deployments.route(delivery.tenant, delivery.module, delivery.channel);
    const json = payloadJson(delivery, route?.channel);
    const claim = await this.#addressees.claimOn(row, delivery);
    const fields = this.#fields(json);
    // A message that also names other people, such as a list of payments, is not erased.
    if (fields === 'all' || (claim === 'theirs' && fields === 'none')) return 'erase';
    const isInBody = claim !== null || this.#inInputs.some((finds) => finds(json));
    return isInBody ? [...columns, 'body'] : columns;
  }

  #selectsPerson(operation: SearchedRow): boolean {
    const { variable, value } = filterOf(operation);
    return this.#person !== null && variable === this.#person.name && String(value) === this.#person.value;
  }
}

/** A row of a whole tenant needs a caller who has that whole tenant, and a row of an unknown tenant one who has them all. */
export function isWithin(scope: Scope, row: SearchedRow): boolean {
  const { tenant = row.tenant, module = row.module } = filterOf(row);
  return tenant === row.tenant && covers(scope, { tenant, module, channels: null });
}

/** Returns the filter of an operation, and an empty one for any other row. */
function filterOf(row: SearchedRow): Readonly<Record<string, string | undefined>> {
  const request = row.table.name === 'operation' ? columnText(row, 'request') : null;
  return request === null ? {} : ((JSON.parse(request) as { filter?: Record<string, string> }).filter ?? {});
}

function columnsWith(row: SearchedRow, finders: readonly Finder[]): readonly string[] {
  return Object.keys(row.values).filter((column) => {
    if (LABELS.has(column)) return false;
    const text = searchedText(row, column);
    return finders.some((finds) => finds(text));
  });
}

/** A stored reply has its body in base64. */
function searchedText(row: SearchedRow, column: string): string {
  const text = columnText(row, column) ?? '';
  if (column !== 'reply') return text;
  const { bodyBase64 = '', ...rest } = JSON.parse(text) as { bodyBase64?: string };
  return `${JSON.stringify(rest)}\n${Buffer.from(bodyBase64, 'base64').toString()}`;
}
