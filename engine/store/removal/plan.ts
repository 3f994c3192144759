/** Derives from the catalogue what a removal walks, guards and leaves. */
import { ALL_TABLES, OWNED_TABLES } from '../catalogue/selections.ts';
import { REMOVAL_STAGES, STAYS, type Removal, type Tenancy } from '../catalogue/tenancy.ts';

export interface Walk extends Removal {
  readonly table: string;
  readonly where: string;
}

function removalsOf(tenancy: Tenancy): readonly Removal[] {
  return typeof tenancy === 'string' || 'stays' in tenancy ? [] : [tenancy].flat();
}

export const WALKS: readonly Walk[] = REMOVAL_STAGES.flatMap((stage) =>
  ALL_TABLES.flatMap(({ name, tenancy }) =>
    removalsOf(tenancy)
      .filter((removal) => removal.stage === stage)
      .map((removal) => ({ table: name, where: 'm.tenant = $1::text', ...removal })),
  ),
);

/** These tables have an index by instance or run. Those that an instance can be read without come first. */
export const DEPENDENT_TABLES = OWNED_TABLES.filter(
  ({ column, within }) => column !== 'id' && within === undefined,
).toSorted((one, other) => Number(other.isDispensable ?? false) - Number(one.isDispensable ?? false));

interface Guard {
  readonly table: string;
  readonly effect: 'refuse' | 'skip';
  readonly column: string | null;
}

export const GUARDS: readonly Guard[] = WALKS.flatMap(({ table, refuses, claimColumn }) => {
  const guards: Guard[] = [];
  if (refuses !== undefined)
    guards.push({ table, effect: 'refuse', column: refuses === true ? null : refuses.column });
  if (claimColumn !== undefined) guards.push({ table, effect: 'skip', column: claimColumn });
  return guards;
});

export const WHAT_STAYS: readonly string[] = [
  ...new Set(
    ALL_TABLES.flatMap(({ tenancy }) =>
      typeof tenancy === 'object' && 'stays' in tenancy ? tenancy.stays : [],
    ),
  ),
  'the requests of operations that reached other tenants too, until their retention ends',
  STAYS.outside.stays,
];

/** An operation's cursor is a position as JSON. It names its walk, because a later release may have more of them. */
export interface Position {
  readonly table: string;
  readonly stage: string;
  /** The walk has passed this key. */
  readonly after: readonly string[] | null;
}

export function positionText({ table, stage }: Walk, after: Position['after']): string {
  return JSON.stringify({ table, stage, after } satisfies Position);
}

/** It names no walk, and an unknown position means the start. */
export const FIRST_POSITION = '{}';
