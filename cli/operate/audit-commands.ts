/** `sutra audit verify` and `sutra audit export`. */
import { once } from 'node:events';
import type { Command } from 'commander';
import * as lists from '../../base/operate/list-filters.ts';
import type { EngineClient } from '../client/engine-client.ts';
import { numberOf, rowsOf, shown, stringField, type Row } from '../client/row.ts';
import {
  EXIT_REFUSED,
  operateCommand,
  print,
  printJson,
  runAgainstEngine,
  type OperateOptions,
} from './command.ts';
import { addFilters, queryOf, filtersOf } from './filters.ts';
import { auditList, readPages } from './pages.ts';

type Options = OperateOptions & Readonly<Record<string, unknown>> & { readonly anchor?: string };

const VIOLATION_TEXTS: Readonly<Record<string, string>> = {
  changed: 'was changed',
  missing: 'is missing',
  inserted: 'was not written by the engine',
  'chain-broken': 'links of the chain were changed or removed before',
  'anchor-not-found':
    'the anchor is not in the chain: the chain was rewritten or cut short, or the anchor is older than the retention',
};

/** The verification stops after this many problems. */
const MAX_PROBLEMS = 1_000;

export function auditCommands(): readonly Command[] {
  // `sutra audit` takes the flags that it shares with its verbs, wherever they stand.
  const running =
    (run: (client: EngineClient, options: Options) => Promise<void>) => (_: unknown, command: Command) => {
      const options = command.optsWithGlobals<Options>();
      return runAgainstEngine(options, (client) => run(client, options));
    };
  return [
    operateCommand('audit verify')
      .name('verify')
      .description('Find changed, inserted and missing entries. Exit code 1 if there is one.')
      .option('--anchor <anchor>', 'the anchor that an earlier check printed; it must still be in the chain')
      .action(running(verify)),
    addFilters(operateCommand('audit export').name('export'), filtersOf(lists.auditEntries))
      .description('Print the entries as JSON lines, oldest first.')
      .action(running(exportEntries)),
  ];
}

async function exportEntries(client: EngineClient, options: Options): Promise<void> {
  const query = { ...queryOf(filtersOf(lists.auditEntries), options), order: 'oldest' };
  for await (const rows of readPages(client, auditList, query)) {
    const lines = rows.map((row) => `${JSON.stringify(row)}\n`).join('');
    if (!process.stdout.write(lines)) await once(process.stdout, 'drain');
  }
}

async function verify(client: EngineClient, { anchor, json }: Options): Promise<void> {
  // The map removes duplicates, because an entry has up to two links in the chain and each link reports it.
  const faults = new Map<string, Row>();
  let [entryCount, unchainedCount] = [0, 0];
  let page: Row = {};
  do {
    page = await client.get('/admin/audit/verify', {
      anchor,
      cursor: stringField(page, 'nextCursor') ?? undefined,
    });
    for (const fault of rowsOf(page, 'faults')) faults.set(describe(fault), fault);
    entryCount += numberOf(page, 'entryCount') ?? 0;
    unchainedCount += numberOf(page, 'unchainedCount') ?? 0;
  } while (stringField(page, 'nextCursor') !== null && faults.size < MAX_PROBLEMS);
  const isIntact = faults.size === 0;
  const [purgedUpTo, newAnchor] = [
    stringField(page, 'purgedUpTo'),
    isIntact ? stringField(page, 'anchor') : null,
  ];
  if (!isIntact) process.exitCode = EXIT_REFUSED;
  if (json === true) {
    printJson({
      isIntact,
      entryCount,
      unchainedCount,
      purgedUpTo,
      anchor: newAnchor,
      faults: [...faults.values()],
    });
    return;
  }
  const lines = [
    ...faults.keys(),
    `${isIntact ? 'intact' : 'NOT intact'}: ${entryCount} entries checked`,
    stringField(page, 'nextCursor') !== null && 'the check was stopped; there may be more faults',
    unchainedCount > 0 && `${unchainedCount} entries from before the upgrade are not in the chain yet`,
    purgedUpTo !== null && `retention has deleted the entries up to ${purgedUpTo}`,
    newAnchor !== null && `anchor: ${newAnchor}`,
  ];
  print(lines.filter(Boolean).join('\n'));
}

function describe(fault: Row): string {
  const [kind, entryId, at] = [shown(fault, 'kind'), stringField(fault, 'entryId'), stringField(fault, 'at')];
  const text = VIOLATION_TEXTS[kind] ?? kind;
  return entryId === null ? `${text} ${at ?? ''}`.trimEnd() : `entry ${entryId} of ${at ?? ''} ${text}`;
}
