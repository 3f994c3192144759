/** These settings say where the engine listens, and where its database and packages are. */
import { DEPLOYMENT_CODES } from '../../base/operate/acceptable.ts';
import { parsedEntries, TIMER_MAX_MS, type SettingRows } from './row.ts';

export const serverRows = {
  'sutra.http.port': {
    field: 'http.port',
    kind: 'integer',
    default: '8080',
    min: 0,
    max: 65_535,
    meaning: 'The port of the HTTP server. 0 takes any free port.',
  },
  'sutra.http.host': {
    field: 'http.host',
    kind: 'host',
    default: '127.0.0.1',
    meaning:
      'The address to listen on. The default is reached from this machine only; `0.0.0.0` is every IPv4 address, and `::` is every address.',
  },
  'sutra.http.max-followers': {
    field: 'http.maxFollowers',
    kind: 'integer',
    default: '5000',
    min: 0,
    max: 100_000,
    meaning: 'The most [streams of events](events.md) that one replica keeps open.',
  },
  'sutra.http.max-hold': {
    field: 'http.maxHoldMs',
    kind: 'duration',
    default: 'PT30S',
    minMs: 0,
    maxMs: TIMER_MAX_MS,
    meaning:
      'The longest time an on-complete request is held for the reply of its instance; then it is answered 202 ' +
      'with the address of the status.',
  },
  'sutra.datasource.url': {
    field: 'datasource.url',
    kind: 'database-url',
    default: null,
    meaning:
      'The PostgreSQL database, as postgres://user:password@host:5432/name, or as `env:NAME` or `secret:NAME`. A secret is read ' +
      'again for each new connection. Unset: an embedded database in `sutra.data-dir`.',
  },
  'sutra.datasource.password': {
    field: 'datasource.password',
    kind: 'secret-reference',
    isReadAtUse: true,
    default: null,
    meaning:
      "Where the database's password is. It is read for each new connection, and replaces the one in the URL.",
  },
  'sutra.datasource.schema': {
    field: 'datasource.schema',
    kind: 'schema-name',
    default: null,
    meaning:
      "The PostgreSQL schema of the engine's tables; it is created if it is missing. Unset: the first schema of " +
      '`search_path` in the URL, else `public`.',
  },
  'sutra.datasource.pool-max': {
    field: 'datasource.poolMax',
    kind: 'integer',
    default: '10',
    min: 1,
    max: 200,
    meaning:
      'The size of the pool of connections to PostgreSQL. A replica opens up to two more. The embedded database has one.',
  },
  'sutra.datasource.idle-in-transaction-timeout': {
    field: 'datasource.idleInTransactionMs',
    kind: 'duration',
    default: 'PT10S',
    minMs: 1_000,
    maxMs: 3_600_000,
    meaning:
      'How long a frozen or cut-off replica can block the instances that it was working on. After that, its ' +
      'transactions are rolled back.',
  },
  'sutra.data-dir': {
    field: 'dataDir',
    kind: 'path',
    default: '.sutra/data',
    meaning:
      'The folder of the embedded database. `memory:` keeps it in memory: everything is lost when the process ends.',
  },
  'sutra.deployments.dir': {
    field: 'deployments.dir',
    kind: 'path',
    default: null,
    meaning: 'A folder that the engine watches. It deploys each package that appears there.',
  },
  'sutra.deployments.accept': {
    field: 'deployments.accepted',
    convert: parsedEntries(String),
    kind: 'list',
    entry: `one of the codes ${DEPLOYMENT_CODES.join(', ')}`,
    isEntry: (code) => DEPLOYMENT_CODES.includes(code),
    default: null,
    meaning:
      'The codes of the findings that do not refuse a package of the watched folder, as with `sutra deploy --accept`. They hold for every later change too, so remove them once the package is deployed.',
  },
  'sutra.deployments.poll-interval': {
    field: 'deployments.pollIntervalMs',
    kind: 'duration',
    default: 'PT2S',
    minMs: 1,
    maxMs: TIMER_MAX_MS,
    meaning: 'How often the watched folder is read.',
  },
} as const satisfies SettingRows;
