/** What the catalogue says about whose rows a table has, and so what the removal of a tenant does with it (`../removal/`). */

/**
 * A removal walks the tables in these stages. The first two hold all that could still act. `links` are found only through rows
 * that go later. `owners` are instances and runs, which take their `owned` rows along. Packages go last, because readers need
 * them to hide sensitive values.
 */
export const REMOVAL_STAGES = ['triggers', 'tasks', 'links', 'owners', 'rest', 'packages'] as const;
export type RemovalStage = (typeof REMOVAL_STAGES)[number];

/** A removal walks the table's primary key, and deletes the tenant's rows. */
export interface Removal {
  readonly stage: RemovalStage;
  /** A condition on the row `m` that holds for the rows of the tenant $1. Default: the column `tenant`. */
  readonly where?: string;
  /** The SQL of the value that all those rows have in the key's first column. Default: $1, if that column is `tenant`. */
  readonly keyPrefix?: string;
  /** A dry run counts the rows under this name. */
  readonly countedAs?: string;
  /** The database refuses a removed tenant's new rows. With a column, it also refuses updates of that column. */
  readonly refuses?: true | { readonly column: string };
  /** Claims set this column. They serve all tenants at once, so they pass over a removed tenant's rows instead of failing. */
  readonly claimColumn?: string;
  /** An INSERT that runs with each deletion. It reads the deleted rows as `gone`. */
  readonly note?: string;
}

/**
 * - `with-owner`: the rows go with their instance or run.
 * - `cascades`: a foreign key deletes them.
 * - `stays`: they may concern the tenant, and the answer to a removal says so with this text.
 * - `shared`: they belong to no tenant.
 */
export type Tenancy =
  | Removal
  | readonly Removal[]
  | 'with-owner'
  | 'cascades'
  | { readonly stays: string }
  | 'shared';

/** Builds the condition that a row of the table has this id and belongs to the tenant $1. */
export const isTenants = (table: string, id: string): string =>
  `EXISTS (SELECT FROM ${table} AS own WHERE own.id = ${id} AND own.tenant = $1::text OFFSET 0)`;

export const HAS_TENANTS_OWNER = `(${isTenants('instance', 'm.instance_id')} OR ${isTenants('run', 'm.instance_id')})`;

export const HAS_TENANTS_DEPLOYMENT = `(${isTenants('deployment', 'm.deployment_id')} OR ${isTenants('run_channel', 'm.deployment_id')})`;

/** Builds the condition that an operation's scope has nothing but the tenant $1. */
export const isOnlyTenant = (scope: string): string =>
  `(${scope} @> jsonb_build_array(jsonb_build_object('tenant', $1::text))
    AND NOT jsonb_path_exists(${scope}, '$[*] ? (@.tenant != $own)', jsonb_build_object('own', $1::text)))`;

export const STAYS = {
  audit: { stays: 'the audit log, until its retention ends' },
  ofDeleted: {
    stays:
      'the history, events, replies, receipts and hashed keys of instances that were deleted before, until their retention ends',
  },
  workers: { stays: 'the notes about connected workers, until they expire' },
  grants: {
    stays: 'the grants that name the tenant, of principals and of database roles, until you revoke them',
  },
  name: {
    stays:
      "the tenant's name, the paths of its HTTP channels and the ids of the tasks that workers held, until you admit the name again",
  },
  outside: {
    stays: "brokers' queues, and the tables of applications and of `datastores.yaml`, until you delete them",
  },
} as const;
