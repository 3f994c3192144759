/** Says which ended instances an export takes, and where it stands among them. */
import type { Scope } from '../../ports/scope.ts';
import type { Statement } from '../driver/database.ts';
import { returningRows } from '../driver/returning.ts';
import { hasInstances } from '../queries/instance-walks.ts';
import { inScopeSql } from '../queries/scope.ts';

export interface Selection {
  /** The caller's scope, narrowed to the tenant and module of the filters. */
  readonly scope: Scope;
  readonly processId: string | null;
}

/** An export goes through the instances by their ends, and then by their ids. */
export interface Position {
  /** In microseconds since 1970. */
  readonly endedAtUs: number;
  readonly id: string;
}

export function isAfter(position: Position, other: Position): boolean {
  return position.endedAtUs === other.endedAtUs
    ? position.id > other.id
    : position.endedAtUs > other.endedAtUs;
}

/** SQL for the condition that a row is selected. Bind `selectionValues` to $1 and $2. */
export const isSelected = (row: string): string =>
  `($1::jsonb IS NULL OR ${inScopeSql('$1', row, false)}) AND ($2::text IS NULL OR ${row}.process_id = $2::text)`;

export function selectionValues({ scope, processId }: Selection): readonly unknown[] {
  return [scope === null ? null : JSON.stringify(scope), processId];
}

/** Scans the deployments. Uses the indexes of instances by process. */
export const LIST_SELECTED_DEPLOYMENTS: Statement = {
  name: 'list_selected_deployments',
  text: `
SELECT id, state = 'active' AS "isActive", $2::text IS NOT NULL AND ${hasInstances('d.id', '$2::text')} AS "hasInstances"
FROM deployment AS d
WHERE $1::jsonb IS NULL OR ${inScopeSql('$1', 'd', false)}`,
};

/** Lists the deployments of the selected tenants and modules, and says which have instances of the selected process. */
export const listSelectedDeployments = returningRows<
  { readonly id: string; readonly isActive: boolean; readonly hasInstances: boolean },
  [selection: Selection]
>(LIST_SELECTED_DEPLOYMENTS, { bind: (selection) => [...selectionValues(selection)] });
