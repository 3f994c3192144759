/** Runs one statement through the transaction of a database library. Each is recognised by its shape, so none is a dependency. */

type Values = (string | null)[];

/** A client of pg, an entity manager or query runner of TypeORM, or an application's own wrapper. */
interface Queryable {
  query(text: string, values: Values): PromiseLike<unknown>;
}

interface KnexTransaction {
  raw(text: string, values: Values): PromiseLike<unknown>;
}

interface DrizzleTransaction {
  readonly _: {
    readonly session: {
      prepareQuery(
        query: { sql: string; params: unknown[] },
        fields: undefined,
        name: undefined,
        isArrayMode: boolean,
      ): { execute(): PromiseLike<unknown> };
    };
  };
}

interface KyselyTransaction {
  executeQuery(query: object): PromiseLike<unknown>;
}

interface PrismaTransaction {
  $queryRawUnsafe(text: string, ...values: Values): PromiseLike<unknown>;
}

interface PostgresJsTransaction {
  unsafe(text: string, values: Values): PromiseLike<unknown>;
}

interface Sequelize {
  query(text: string, options: object): PromiseLike<unknown>;
}

/** Sequelize's own types leave out the member `sequelize`, which every transaction has. */
interface SequelizeTransaction {
  afterCommit(hook: () => void): unknown;
}

/** A transaction of pg, Knex, Drizzle, Kysely, Prisma, TypeORM, Sequelize or postgres.js. */
export type AnyTransaction =
  | Queryable
  | KnexTransaction
  | DrizzleTransaction
  | KyselyTransaction
  | PrismaTransaction
  | PostgresJsTransaction
  | SequelizeTransaction;

/** The text has the parameters `$1`, `$2` and so on, each once and in order. The result is in the library's own form. */
export type RunSql = (text: string, values: Values) => PromiseLike<unknown>;

type Members = Readonly<Record<string, unknown>>;

interface Library {
  /** An object that has this method belongs to the library. */
  readonly method: string;
  readonly isPool?: (given: Members) => boolean;
  readonly run: (given: never, text: string, values: Values) => PromiseLike<unknown>;
}

/** The first match counts. An application's wrapper may have any method beside `query`, so that comes early. */
const LIBRARIES: readonly Library[] = [
  {
    method: 'raw',
    isPool: ({ isTransaction }) => isTransaction !== true,
    run: (knex: KnexTransaction, text, values) => knex.raw(text.replaceAll(/\$\d+/g, '?'), values),
  },
  {
    // Sequelize itself finds the current transaction if the application has called `useCLS`.
    method: 'getQueryInterface',
    run: (sequelize: Sequelize, text, bind) => sequelize.query(text, { bind }),
  },
  {
    method: 'query',
    isPool: ({ idleCount }) => idleCount !== undefined,
    run: (client: Queryable, text, values) => client.query(text, values),
  },
  {
    method: 'afterCommit',
    run: (transaction: { readonly sequelize: Sequelize }, text, bind) =>
      transaction.sequelize.query(text, { bind, transaction }),
  },
  {
    method: '$queryRawUnsafe',
    isPool: ({ $connect }) => $connect !== undefined,
    run: (prisma: PrismaTransaction, text, values) => prisma.$queryRawUnsafe(text, ...values),
  },
  {
    method: 'executeQuery',
    isPool: ({ isTransaction }) => isTransaction !== true,
    run: (kysely: KyselyTransaction, sql, parameters) =>
      kysely.executeQuery({
        sql,
        parameters,
        query: { kind: 'RawNode', sqlFragments: [sql], parameters: [] },
        queryId: { queryId: crypto.randomUUID() },
      }),
  },
  {
    method: 'selectDistinctOn',
    isPool: ({ $client }) => isPool($client),
    run: (drizzle: DrizzleTransaction, sql, params) =>
      drizzle._.session.prepareQuery({ sql, params }, undefined, undefined, false).execute(),
  },
  {
    method: 'unsafe',
    isPool: ({ reserve }) => reserve !== undefined,
    run: (sql: PostgresJsTransaction, text, values) => sql.unsafe(text, values),
  },
];

/** @throws TypeError for a pool, which would commit the statement on another connection whatever becomes of the transaction */
export function sqlRunnerOf(transaction: AnyTransaction): RunSql {
  const library = libraryOf(transaction);
  if (library !== undefined && !isPool(transaction))
    return (text, values) => library.run(transaction as never, text, values);
  throw new TypeError(
    'inTransaction takes the pg client that runs the transaction, or a transaction of Knex, Drizzle, Kysely, Prisma, ' +
      'TypeORM, Sequelize or postgres.js; not a pool',
  );
}

/** Reads a column of the first row. Libraries return `{ rows }`, the rows themselves, or a pair that begins with them. */
export function firstValue(result: unknown, column: string): unknown {
  if (Array.isArray(result)) return firstValue(result[0], column);
  const members = Object(result) as Members;
  return 'rows' in members ? firstValue(members['rows'], column) : members[column];
}

function libraryOf(given: unknown): Library | undefined {
  return LIBRARIES.find(({ method }) => typeof (Object(given) as Members)[method] === 'function');
}

function isPool(given: unknown): boolean {
  return libraryOf(given)?.isPool?.(given as Members) === true;
}
