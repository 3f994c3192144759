/** Writes `docs/reference/config.md`, which groups the settings by their subject. */
import { formatDuration } from '../../base/iso8601.ts';
import { contradictions } from '../../config/contradictions.ts';
import { retiredFlags, retiredSettings } from '../../config/retired.ts';
import type { SettingRow } from '../../config/rows/row.ts';
import { environmentName, settingRows } from '../../config/schema.ts';
import { GENERATED, table } from './markdown.ts';
import { entriesBySection, linksTo, type Sections } from './sections.ts';

const SECTIONS: Sections = {
  'The server': ['http', 'console', 'log'],
  'The database': ['datasource', 'data-dir', 'encryption'],
  'Authentication and the audit log': ['admin', 'auth', 'audit'],
  Packages: ['deployments', 'secrets', 'outbound'],
  'Tasks and workers': ['external-task', 'run', 'matching', 'credentials'],
  'Incoming messages': ['intake', 'codec', 'buffer', 'dead-letter', 'broker', 'mqtt'],
  'Outgoing messages': ['outbox'],
  'Storage and retention': ['instance', 'history', 'inbox', 'run.retention', 'run.idle-retention'],
  'Other limits': ['ceilings', 'limits', 'tenants', 'feel'],
  'Camunda and Weave': ['compat', 'environment'],
};

const INTRODUCTION = `An environment variable overrides the configuration file, which overrides the default. \`sutra config\` prints every
setting with its value and its source.

The file is YAML. The engine reads the file that \`SUTRA_CONFIG\` names, else \`sutra.yaml\` or \`sutra.yml\` in the working
directory if it exists. A \`sutra.yml\` without settings of the engine, such as a Compose file, is ignored with a warning.
Keys can be nested or dotted:

\`\`\`yaml
sutra:
  http:
    port: 9090
  external-task.max-lock-duration: PT2H
\`\`\`

Durations are ISO-8601 (\`PT30S\`, \`PT5M\`, \`P7D\`); years, months and bare numbers are refused. Relative paths start
at the working directory. Secrets are references, \`env:NAME\` or \`secret:NAME\` (the file \`/run/secrets/NAME\`); the
variable of a secret must not begin with \`SUTRA_\`. Booleans are \`true\` and \`false\` in any case. A line end after a
value or a secret is dropped, so an env file may have CRLF line ends. Files are UTF-8, or UTF-16 with a byte order mark.

Kubernetes gives every pod variables for each Service of its namespace. For a Service whose name begins with \`sutra\`,
these are ignored: \`SUTRA_SERVICE_HOST\`, \`SUTRA_PORT=tcp://…\`, \`SUTRA_DB_PORT_5432_TCP\` and the like.

The engine does not start with an unknown \`sutra.*\` key, an unknown \`SUTRA_*\` variable, a value outside its bounds
or two values that contradict each other. It reports all errors at once.`;

export function configPage(): string {
  const entries = Object.entries<SettingRow>(settingRows).map(([key, row]) => ({
    name: key,
    text: describe(key, row),
  }));
  const pairs = contradictions
    .filter(({ keys }) => keys.length > 1)
    .map(({ keys }) => `- \`${keys.toSorted().join('` and `')}\``);
  return `${[
    '# Configuration',
    GENERATED,
    linksTo(SECTIONS),
    '## How to write settings',
    INTRODUCTION,
    ...entriesBySection(SECTIONS, entries),
    '## Settings that are checked against each other',
    'Defaults are checked too. If you lower a ceiling below the default of its partner, lower that setting as well.',
    [...new Set(pairs)].join('\n'),
    '## Retired settings and flags',
    'These are accepted and do nothing, so you can delete them. Any other value of such a setting is refused with `SUTRA.CONFIG.SETTING_RETIRED`.',
    retiredTable(),
  ].join('\n\n')}\n`;
}

function retiredTable(): string {
  return table(
    ['what always holds', 'why'],
    [
      ...retiredSettings.map(({ name, values, reason }) => [
        values.map((value) => `\`${name}: ${value}\``).join(' or '),
        reason,
      ]),
      ...retiredFlags.map(({ command, name, reason }) => [`\`sutra ${command} ${name}\``, reason]),
    ],
  );
}

function describe(key: string, row: SettingRow): string {
  return `${row.meaning}

- Default: ${row.default === null ? 'not set' : `\`${row.default}\``}
- Value: ${bounds(row)}
- Environment: \`${environmentName(key)}\``;
}

function bounds(row: SettingRow): string {
  switch (row.kind) {
    case 'integer':
      return `${row.min} to ${row.max}`;
    case 'duration':
      return `${row.minMs === 0 ? 'PT0S' : 'more than PT0S'} to ${formatDuration(row.maxMs)}`;
    case 'boolean':
      return 'true or false';
    case 'text':
      return row.form;
    case 'host':
      return 'host name or address';
    case 'path':
      return 'path';
    case 'list':
      return 'entries separated by commas, a YAML list, or `none`';
    case 'schema-name':
      return 'name of a schema';
    case 'database-url':
      return 'postgres:// or postgresql:// URL, env:NAME or secret:NAME';
    case 'secret-reference':
      return 'env:NAME or secret:NAME';
  }
}
