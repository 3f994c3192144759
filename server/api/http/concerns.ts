/**
 * Each route declares which of its fields hold ids, tenants and free text. The scope guard, the audit log and the masking of
 * sensitive values read only those fields. They never search a request or response, which may be large, and in whose payload a
 * field called `tenant` or `message` means something else.
 */
import { isJsonObject } from './parse-request.ts';

/** The parts of one exchange. The query and the body are as the caller sent them. */
export type Parts = Readonly<
  Partial<Record<'params' | 'query' | 'body' | 'answer' | 'answerHeaders', unknown>>
>;

/** A dotted path into one of the parts, such as `body.tasks.id`. A list on the way stands for each of its items. */
export type FieldPath = keyof Parts | `${keyof Parts}.${string}`;

/** The kinds of id that `scope-guard.ts` can check. */
export type GuardedId =
  | 'instance'
  | 'task'
  | 'deployment'
  | 'delivery'
  | 'deadLetter'
  | 'bufferedMessage'
  | 'camunda7Instance'
  | 'camunda7Deployment'
  | 'camunda8Instance'
  | 'camunda8Job';

export type JsonRow = Readonly<Record<string, unknown>>;

/** A dotted path below a row. With `when`, it counts only in the objects for which that function holds. */
export type TextField = string | { readonly path: string; readonly when: (holder: JsonRow) => boolean };

/** The texts and payloads in an answer that an earlier release may have stored with a secret, such as an error or a business key. */
export interface FreeText {
  /** The paths to the response's rows. Each row belongs to one instance. */
  readonly rows: readonly FieldPath[];
  /** The name of the field in which each row has its instance's id. */
  readonly instanceId: string;
  readonly fields: readonly TextField[];
}

export interface Concerns {
  /** The kind of id in each parameter of the path that must be within the caller's scope. */
  readonly guarded?: Readonly<Record<string, GuardedId>>;
  /** These fields hold ids or Camunda 8 keys. The audit entry belongs to the tenants that own them. */
  readonly ids?: readonly FieldPath[];
  /** These objects have the fields `tenant` and `module`. */
  readonly places?: readonly FieldPath[];
  /** These fields hold the name of a tenant. */
  readonly tenants?: readonly FieldPath[];
  /** The audit entry keeps the values of these query parameters, because they cannot name a person. */
  readonly plainParameters?: readonly string[];
  /** The audit entry keeps these fields of the answer whole. They must hold nothing but ids. */
  readonly auditedFields?: readonly string[];
  readonly freeText?: FreeText;
  /** Each side of a split keeps its own, and lets it be changed, whichever tenants it names. */
  readonly isPerSide?: true;
  /** The field of the body in which a worker gives its name. */
  readonly workerField?: string;
}

/** The concerns of a route that reaches no tenant's data. */
export const nothing: Concerns = {};

/** The values at the path that are not null. They are found one by one, so a reader can stop early in a long list. */
export function valuesAt(root: unknown, path: string): Iterable<unknown> {
  return valuesBelow(root, path.split('.'));
}

function* valuesBelow(value: unknown, [name, ...rest]: readonly string[]): Generator {
  const items: readonly unknown[] = Array.isArray(value) ? value : [value];
  for (const item of items) {
    if (item === null || item === undefined) continue;
    if (name === undefined) yield item;
    else if (isJsonObject(item) && Object.hasOwn(item, name)) yield* valuesBelow(item[name], rest);
  }
}
