/**
 * Who may import whom, as data. A zone is a folder or a file; a file belongs to the longest zone that
 * holds it. Files of a zone may always import each other.
 */

export interface ZoneRule {
  /** Zones, folders or files of ours. `*`: anything that may be imported at all. */
  readonly ours: readonly string[];
  /** Package names; `node:` is every module of the runtime. `*`: any package. */
  readonly packages: readonly string[];
  /** Nothing may import it but these zones. */
  readonly importedBy?: readonly string[];
  /** The folder is allowed to be absent: its work has not begun. */
  readonly isPlanned?: true;
}

const inDefinitions = (paths: readonly string[]): string[] => paths.map((path) => `definitions/${path}`);
const sharedByRooms = ['advice.ts', 'codes.ts'];
/** The rooms of `definitions` are listed from the bottom up. Each imports only those before it. */
const rooms = ['data', 'feel', 'feel.ts', 'dmn', 'model', 'notations', 'vendors', 'checks', 'package'];
const below = (room: string): string[] => [
  'base',
  ...inDefinitions([...sharedByRooms, ...rooms.slice(0, rooms.indexOf(room))]),
];

/** The engine runs models. Of the code that reads and checks files, it sees only the package and these few parts. */
const definitionsForEngine = inDefinitions([
  ...sharedByRooms,
  'data',
  'feel',
  'feel.ts',
  'dmn/decision-run.ts',
  'dmn/decisions.ts',
  'dmn/lazy-decisions.ts',
  'dmn/model-parts.ts',
  'dmn/result-rows.ts',
  'dmn/written-text.ts',
  'model',
  'notations/bpmn/q-values.ts',
  'notations/channels/bind.ts',
  'notations/channels/channel-effect.ts',
  'notations/channels/transports.ts',
  'notations/channels/variables.ts',
  'notations/templates',
  'package',
]);
/** The server also lists the codes, shows forms and decisions, and passes on the settings for vendors' files. */
const definitionsForServer = [
  ...definitionsForEngine,
  ...inDefinitions([
    'dmn/codes.ts',
    'dmn/model.ts',
    'notations/bpmn/codes.ts',
    'notations/channels/codes.ts',
    'notations/flows/codes.ts',
    'notations/forms',
    'vendors/codes.ts',
    'vendors/dialect-context.ts',
    'vendors/translate.ts',
    'vendors/zeebe/listener-scope.ts',
    'checks/lint/codes.ts',
  ]),
];

/** What every part of the engine above the store builds on. */
const foundation = [
  'base',
  'config',
  ...definitionsForEngine,
  'engine/ports',
  'engine/telemetry',
  'engine/core',
  'engine/store',
];
const transport = [
  'base',
  'config',
  'engine/ports',
  'engine/telemetry/observe.ts',
  'engine/telemetry/shared-reading.ts',
];
/** What an API needs of the product. It does not see the composition root, which hands it its services. */
const api = ['base', 'config', ...definitionsForServer, 'engine', 'channels', 'server/api/errors'];
/** One wire protocol. It does not see another. */
const protocol = [
  ...api,
  'server/api/http',
  'server/api/identity',
  'server/api/views',
  'server/api/user-tasks',
  'server/api/requests',
  'server/api/tenants/refuse-removed.ts',
  'server/api/services.ts',
  'server/api/json-result.ts',
  'server/api/caller-tasks.ts',
];
const developmentOnly = ['test', 'bench', 'tools'];

/** From the bottom up: a zone imports only zones that come before it. */
export const importRules: Readonly<Record<string, ZoneRule>> = {
  base: {
    ours: ['worker/http/proxy.ts', 'worker/http/proxy-agents.ts', 'worker/http/upload.ts'],
    packages: ['iconv-lite', 'luxon', 'uuid', 'yaml', 'node:'],
  },
  history: { ours: ['base/get-or-add.ts'], packages: [], importedBy: ['cli', 'console', 'test'] },
  config: { ours: ['base'], packages: ['yaml', 'node:fs', 'node:path'] },
  // The files at the top hold the codes and the advice, which every room may use.
  definitions: { ours: ['base'], packages: [] },
  'definitions/data': {
    ours: below('data'),
    packages: [
      'saxes',
      'yaml',
      'decimal.js',
      'libxml2-wasm',
      'ajv',
      'ajv-formats',
      'node:path',
      'node:buffer',
      'node:crypto',
    ],
  },
  'definitions/feel': {
    ours: [...below('feel'), 'definitions/feel.ts'],
    packages: ['lezer-feel', 'decimal.js', 're2js', 'luxon', 'node:buffer', 'node:crypto'],
  },
  // This file is the face of the room `feel`, and belongs to it.
  'definitions/feel.ts': { ours: below('feel.ts'), packages: [] },
  'definitions/dmn': { ours: below('dmn'), packages: [] },
  'definitions/model': { ours: below('model'), packages: ['luxon', 'node:crypto'] },
  'definitions/notations': {
    ours: below('notations'),
    packages: [
      'yaml',
      '@handlebars/parser',
      're2js',
      'libxml2-wasm',
      'node:buffer',
      'node:crypto',
      'node:path',
    ],
  },
  'definitions/vendors': { ours: below('vendors'), packages: ['node:crypto'] },
  'definitions/checks': { ours: below('checks'), packages: [] },
  'definitions/package': {
    ours: below('package'),
    packages: ['yaml', 'ajv', 'node:buffer', 'node:crypto', 'node:fs', 'node:path', 'node:zlib'],
  },
  'engine/ports': {
    ours: [
      'base/broker-address.ts',
      'base/operate/ceiling-excess.ts',
      'base/http/channel-auth.ts',
      'base/http/channel-query.ts',
      'engine/core/secrets/mark-types.ts',
    ],
    packages: [],
  },
  'engine/telemetry': {
    ours: ['base', 'engine/ports/work-event.ts'],
    packages: [
      'pino',
      'prom-client',
      'node:',
      ...['api', 'resources', 'sdk-trace-base', 'exporter-trace-otlp-http', 'exporter-trace-otlp-proto'].map(
        (name) => `@opentelemetry/${name}`,
      ),
    ],
  },
  'engine/core': {
    ours: [
      'base/backoff.ts',
      'base/broker-address.ts',
      'base/get-or-add.ts',
      'base/http/charset.ts',
      'base/invariant-error.ts',
      'base/sha256.ts',
      'base/sized-cache.ts',
      'base/operate/acceptable.ts',
      'base/operate/ceiling-excess.ts',
      'base/operate/positions.ts',
      'base/operate/step-names.ts',
      'base/quote-text.ts',
      'base/redact-secrets.ts',
      'base/http/trace-context.ts',
      ...definitionsForEngine,
    ],
    packages: [],
  },
  'engine/store': {
    ours: [
      'base',
      'definitions/model/connector.ts',
      'definitions/model/service-policy.ts',
      'definitions/model/user-task.ts',
      'definitions/model/task-contract.ts',
      'engine/ports',
      'engine/telemetry/observe.ts',
      'engine/core',
      'engine/store/upgrades/rewrite-packages.ts',
    ],
    packages: ['knex', 'pg', '@electric-sql/pglite', 'node:'],
  },
  // This code knows the rules of earlier releases, and nothing that runs a package may depend on it.
  'engine/store/upgrades': {
    ours: ['base', 'definitions', 'engine/telemetry/observe.ts', 'engine/store'],
    packages: ['yaml'],
    importedBy: ['engine/store', 'test'],
  },
  'engine/codec': {
    ours: ['base', ...definitionsForEngine, 'engine/ports', 'engine/core'],
    packages: ['ajv', 'yaml', 'node:buffer', 'node:timers', 'node:v8', 'node:vm', 'node:worker_threads'],
  },
  'engine/gates': { ours: foundation, packages: [] },
  'engine/deployments': { ours: foundation, packages: ['node:'] },
  'engine/turns': { ours: [...foundation, 'engine/codec', 'engine/deployments'], packages: ['node:'] },
  // The scheduler and the relay submit turns through a port; they do not see the queue or the commit.
  'engine/scheduler': {
    ours: [
      ...foundation,
      'engine/turns/ports.ts',
      'engine/turns/codes.ts',
      'engine/turns/turn.ts',
      'engine/turns/turn-answers.ts',
    ],
    packages: ['node:'],
  },
  'engine/tasks': {
    ours: [...foundation, 'engine/codec', 'engine/turns', 'engine/deployments/version-summary.ts'],
    packages: ['node:crypto'],
  },
  'engine/commit': {
    ours: [...foundation, 'engine/codec', 'engine/deployments', 'engine/turns', 'engine/tasks'],
    packages: ['node:'],
  },
  'engine/relay': {
    ours: [...foundation, 'engine/gates', 'engine/turns/ports.ts', 'engine/scheduler'],
    packages: ['node:'],
  },
  'engine/intake': {
    ours: [
      ...foundation,
      'engine/codec',
      'engine/deployments',
      'engine/turns',
      'engine/tasks',
      'engine/commit',
      'engine/relay/batcher.ts',
      'engine/scheduler/refusal.ts',
      'engine/scheduler/waiting-loop.ts',
    ],
    packages: ['node:'],
  },
  // Jobs are parked as a commit parks what a process sends, and their replays are turns behind a port.
  'engine/runs': {
    ours: [
      ...foundation,
      'engine/codec',
      'engine/deployments',
      'engine/tasks',
      'engine/commit/write',
      'engine/core/data/fairness-key.ts',
      'engine/relay/batcher.ts',
    ],
    packages: ['node:'],
  },
  // A secret in a JSON body is removed without changing any other value.
  'channels/http': { ours: [...transport, 'definitions/data/values'], packages: ['node:'] },
  // Messages have the same headers and CloudEvents as over HTTP.
  'channels/broker': {
    ours: [
      ...transport,
      'channels/http',
      'definitions/data/formats',
      'engine/intake/queued/repeated-arrivals.ts',
      'engine/scheduler/refusal.ts',
      'engine/store/broker-sessions.ts',
      'engine/store/broker-sources.ts',
    ],
    packages: [
      'amqplib',
      '@nats-io/transport-node',
      '@nats-io/jetstream',
      'mqtt',
      'kafkajs',
      'snappyjs',
      'lz4js',
      'fzstd',
      'node:',
    ],
  },
  'channels/local': { ours: transport, packages: ['node:'] },
  'channels/pull': {
    ours: [
      ...transport,
      'engine/store',
      'engine/gates',
      'engine/tasks',
      'engine/core/secrets/masking.ts',
      'engine/scheduler/refusal.ts',
      'engine/scheduler/scan-position.ts',
      'definitions/model/vendor-model.ts',
    ],
    packages: ['node:'],
  },
  'server/api/errors': { ours: api, packages: ['node:'] },
  'server/api/http': { ours: api, packages: ['express', 'zod', 'node:'] },
  'server/api/audit': {
    ours: [...api, 'server/api/http', 'server/api/camunda/v8/keys.ts', 'server/api/camunda/v8/short-keys.ts'],
    packages: [],
  },
  'server/api/identity': {
    ours: [...api, 'server/api/http', 'server/api/audit'],
    packages: ['jose', 'uuid', 'zod', 'node:'],
  },
  'server/api/views': { ours: [...api, 'server/api/http/media-type.ts'], packages: ['node:'] },
  'server/api/user-tasks': {
    ours: [...api, 'server/api/http', 'server/api/views', 'server/api/services.ts'],
    packages: [],
  },
  'server/api/camunda': { ours: protocol, packages: ['zod', 'node:'] },
  'server/api/weave': { ours: protocol, packages: ['zod'] },
  'server/api/console': { ours: protocol, packages: ['zod', 'node:'] },
  'server/api/editor': { ours: [...protocol, 'server/api/operator-limits.ts'], packages: ['zod', 'node:'] },
  'server/api/rest': { ours: protocol, packages: ['ws', 'yaml', 'zod', 'node:'] },
  'server/api': { ours: [...api, 'server/api'], packages: ['node:'] },
  // The SDK runs without any package. Only a bundle for Node takes `ws` in.
  worker: { ours: [], packages: ['#ws'] },
  server: {
    ours: [
      ...api,
      'server/api',
      'worker/http/whole-json.ts',
      'worker/attempt/causes.ts',
      'worker/attempt/ignored-errors.ts',
      'worker/attempt/outcome.ts',
      'worker/attempt/publisher.ts',
      'worker/attempt/refusals.ts',
      'worker/errors.ts',
      'worker/ignored-options.ts',
      'worker/retry-after.ts',
      'worker/warn-once.ts',
    ],
    packages: ['node:'],
  },
  'server/simulator': { ours: [...api, 'server'], packages: ['node:'] },
  'server/testing': { ours: [...api, 'server', 'server/simulator', 'worker'], packages: ['node:'] },
  console: {
    ours: [
      'base/quote-text.ts',
      'base/get-or-add.ts',
      'base/plain-data.ts',
      'base/operate',
      'base/schema-references.ts',
      'history',
    ],
    packages: [
      'preact',
      'bpmn-js',
      'bpmn-js-properties-panel',
      '@bpmn-io/properties-panel',
      'diagram-js',
      'dmn-js',
      'style-mod',
      '@bpmn-io/form-js-viewer',
      'jsonc-parser',
      'decimal.js',
    ],
    importedBy: ['test'],
  },
  cli: {
    ours: ['base', 'config', 'definitions', 'history', 'server', 'worker'],
    packages: ['commander', '@fumari/json-schema-ts', 'node:'],
    importedBy: ['test', 'tools'],
  },
  examples: {
    ours: ['server/index.ts', 'worker/index.ts'],
    packages: ['node:'],
    importedBy: ['test', 'bench'],
  },
  // These are projects of their own, which import the installed package.
  'examples/agent': { ours: [], packages: ['sutra-engine', 'node:'], importedBy: [] },
  'examples/subscription': { ours: [], packages: ['sutra-engine', 'kysely', 'pg', 'node:'], importedBy: [] },
  tools: { ours: ['*'], packages: ['@typescript/typescript6', 'commander', 'node:'], importedBy: ['test'] },
  test: { ours: ['*'], packages: ['*'], importedBy: developmentOnly },
  bench: { ours: ['*'], packages: ['*'], importedBy: developmentOnly },
};
