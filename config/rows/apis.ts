/** These settings say which APIs are served. */
import { type SettingRows } from './row.ts';

export const apiRows = {
  'sutra.admin.api-key': {
    field: 'admin.apiKey',
    kind: 'secret-reference',
    default: null,
    meaning:
      'Where the key of the admin routes is: `env:NAME` (an environment variable) or `secret:NAME` (the file ' +
      '/run/secrets/NAME). Unset: admin routes answer 503 unless `sutra.admin.open` is true.',
  },
  'sutra.admin.open': {
    field: 'admin.isOpen',
    kind: 'boolean',
    default: 'false',
    meaning:
      'Admin routes need no key. Only on a loopback host, for development. A proxy on this machine opens them to its own callers.',
  },
  'sutra.compat.camunda7': {
    field: 'compat.camunda7',
    kind: 'boolean',
    default: 'false',
    meaning: 'Serve the Camunda 7 REST API under `/engine-rest`.',
  },
  'sutra.compat.camunda8': {
    field: 'compat.camunda8',
    kind: 'boolean',
    default: 'false',
    meaning: 'Serve the Camunda 8 REST API under `/v2`.',
  },
  'sutra.compat.camunda8-version': {
    field: 'compat.camunda8Version',
    kind: 'text',
    form: '8.8 or 8.9',
    check: (text) => (text === '8.8' || text === '8.9' ? null : 'must be 8.8 or 8.9'),
    default: null,
    meaning:
      'The version of Camunda whose answers `/v2` gives. By default Node.js gets 8.8, and every other caller 8.9.',
  },
  'sutra.compat.weave': {
    field: 'compat.weave',
    kind: 'boolean',
    default: 'false',
    meaning: 'Serve the Weave worker protocol, under `/api/v1/tenants`. Its calls always need a principal.',
  },
  'sutra.environment': {
    field: 'compat.environment',
    kind: 'text',
    default: 'default',
    form: 'a name',
    check: (text) =>
      /^[\w][\w.-]{0,99}$/.test(text)
        ? null
        : 'must be a name of at most 100 letters, digits, dots, hyphens and underscores',
    meaning: 'The name of this installation in the paths of the Weave worker protocol.',
  },
  'sutra.compat.code-as-tasks': {
    field: 'compat.runsCodeAsTasks',
    kind: 'boolean',
    default: 'false',
    meaning:
      'In models that are uploaded through a Camunda API, Java classes, beans and scripts become tasks for workers, as with `unbound-tasks: external-task` in a package.',
  },
  'sutra.compat.ignore-listeners': {
    field: 'compat.ignoresListeners',
    kind: 'boolean',
    default: 'false',
    meaning:
      'An upload through a Camunda API is deployed without the listeners that cannot run, as with `listeners: ignore-unsupported` in a package.',
  },
  'sutra.compat.translate-scripts': {
    field: 'compat.translatesScripts',
    kind: 'boolean',
    default: 'false',
    meaning:
      'With `code-as-tasks`, the engine still evaluates simple scripts itself, as with `scripts: translate` in a package.',
  },
  'sutra.compat.translate-connectors': {
    field: 'compat.translatesConnectors',
    kind: 'boolean',
    default: 'false',
    meaning:
      'With `code-as-tasks`, the engine still sends the requests of HTTP connectors itself, as with `connectors: translate` in a package.',
  },
  'sutra.compat.code-topic': {
    field: 'compat.codeTopic',
    kind: 'text',
    default: null,
    form: 'a name',
    check: (text) =>
      /^[\w.:-]{1,255}$/.test(text)
        ? null
        : 'must be a name of at most 255 letters, digits, dots, colons, hyphens and underscores',
    meaning: 'With `code-as-tasks`, the one topic for all code, as with `code-channel` in a package.',
  },
} as const satisfies SettingRows;
