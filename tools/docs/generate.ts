/**
 * Writes the generated pages from the tables that the program itself uses. With `--check` it writes nothing and fails when a page differs.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { metricTable, type MetricRow } from '../../engine/telemetry/metric-table.ts';
import { bpmnPage } from './bpmn/bpmn-page.ts';
import { ROOT_DIR } from './code-tables.ts';
import { commandsPage } from './commands-page.ts';
import { configPage } from './config-page.ts';
import { schemaFiles } from './editors/editor-schemas.ts';
import { modelerPluginFiles } from './editors/modeler-plugin.ts';
import { errorsPage } from './errors-page.ts';
import { feelPage } from './feel-page.ts';
import { flowKeysPage, packageKeysPage } from './keys-pages.ts';
import { LIMITS_PAGE } from './limits-page.ts';
import { lintPage } from './lint-page.ts';
import { llmsText } from './llms-text.ts';
import { GENERATED, line } from './markdown.ts';
import { modelsPage } from './models-page.ts';
import { operationsPage } from './operations-page.ts';
import { qElementsPage } from './q-elements-page.ts';
import { responseTypes } from './response-types.ts';
import { routesPage } from './routes-page.ts';
import { rulesPage } from './rules-page.ts';
import { sdkPage } from './sdk-options.ts';

/** Text of every generated page by its path from the root. */
export async function generatePages(): Promise<ReadonlyMap<string, string>> {
  return new Map([
    ['docs/reference/config.md', configPage()],
    ['docs/reference/errors.md', await errorsPage()],
    ['docs/reference/rules.md', rulesPage()],
    ['docs/reference/feel-functions.md', feelPage()],
    ['docs/reference/flow-keys.md', flowKeysPage()],
    ['docs/reference/package-keys.md', packageKeysPage()],
    ['docs/reference/q-elements.md', qElementsPage()],
    ['docs/reference/bpmn.md', bpmnPage()],
    ['docs/reference/models.md', modelsPage()],
    ['docs/reference/camunda-operations.md', operationsPage()],
    ['docs/reference/commands.md', await commandsPage()],
    ['docs/reference/routes.md', routesPage()],
    ['docs/reference/metrics.md', metricsPage()],
    ['docs/reference/limits.md', LIMITS_PAGE],
    ['console/api/generated/schemas.ts', responseTypes()],
    sdkPage(),
    ...schemaFiles(),
    ...modelerPluginFiles(),
    ['llms.txt', llmsText()],
    ['docs/reference/lint.md', await lintPage()],
  ]);
}

/** The pages whose file differs from what the tables say. */
export async function findStalePages(): Promise<string[]> {
  return [...(await generatePages())].flatMap(([path, text]) => (readPage(path) === text ? [] : [path]));
}

function metricsPage(): string {
  const rows = Object.entries<MetricRow>(metricTable).map(([name, { kind, labels = [], help }]) =>
    line(`\`${name}\``, kind, labels.map((label) => `\`${label}\``).join(', '), help),
  );
  return (
    [
      '# Metrics',
      GENERATED,
      `\`GET /metrics\` responds in the Prometheus text format, with these metrics and the usual \`process_*\` and \`nodejs_*\`. No label contains an id.
The \`route\` label is the route's path template, or \`http-channel\` for the path of a channel. [Monitoring](monitoring.md) has alert rules and a dashboard.`,
      [line('name', 'kind', 'labels', 'meaning'), line('---', '---', '---', '---'), ...rows].join('\n'),
    ].join('\n\n') + '\n'
  );
}

function readPage(path: string): string | null {
  try {
    return readFileSync(join(ROOT_DIR, path), 'utf8');
  } catch {
    return null;
  }
}

async function run(): Promise<void> {
  if (process.argv.includes('--check')) {
    const stale = await findStalePages();
    for (const path of stale) {
      console.error(`${path} differs from the tables it is generated from: run \`npm run docs\``);
    }
    process.exitCode = stale.length === 0 ? 0 : 1;
    return;
  }
  for (const [path, text] of await generatePages()) {
    writeFileSync(join(ROOT_DIR, path), text);
  }
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  await run();
}
