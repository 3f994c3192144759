/** Shows the titles of a list of user tasks, and searches them. Titles may be encrypted, so the engine compares them itself. */
import { WITHHELD_TEXT } from '../../../engine/core/secrets/masking.ts';
import type { Page, PageRequest } from '../../../engine/store/queries/list.ts';
import type { UserTaskRow } from '../../../engine/store/queries/user-tasks.ts';
import type { Services } from '../services.ts';
import { hasOldSecrets } from '../views/old-secrets.ts';
import { readTask } from './task-reading.ts';
import { expressionOf } from './task-secrets.ts';

/** Titles are read in batches of this size, a guess at a few milliseconds. */
const BATCH_ROWS = 500;
/** Without `partial`, a page ends after this many titles. The number is a guess at a few seconds. */
const MAX_TITLES = 100_000;

export interface TitledList {
  readonly read: (page: PageRequest) => Promise<Page<UserTaskRow>>;
  readonly cursorAfter: (row: UserTaskRow) => string;
}

/** Both conversions together also make ß equal to SS, and a final sigma to the other. The dot of a Turkish İ is dropped. */
const folded = (text: string): string =>
  text.normalize('NFKC').toLowerCase().replaceAll('i\u0307', 'i').toUpperCase();

/**
 * A row holds no title that was hidden when it was computed. But it may be older than that rule, or than the migration that has made
 * its variable sensitive. A fixed title needs no query, and neither does a package without secrets.
 */
export async function withSafeName(
  services: Pick<Services, 'database' | 'deployments'>,
  task: UserTaskRow,
): Promise<UserTaskRow> {
  const { name, instanceId, deploymentId, processId, elementId, outcome = 'open' } = task;
  if (name === null || name === WITHHELD_TEXT) return task;
  const process = (await services.deployments.model(deploymentId))?.processes.get(processId);
  const node = process?.nodes.get(elementId);
  const isKnown = node?.kind === 'userTask';
  if (isKnown && (name === node.name || expressionOf(node, 'title') === null)) return task;
  const mayBeMigrated = isKnown && outcome === 'open' && process?.secrets !== undefined;
  const reading = mayBeMigrated ? await readTask(services, task) : null;
  if (reading !== null) return { ...task, name: reading.ofReader.title ?? name };
  return (await hasOldSecrets(services, { instanceId, deploymentId }))
    ? { ...task, name: WITHHELD_TEXT }
    : task;
}

/** Returns the task as callers see it, or null if its title lacks the text. A hidden title never matches. */
export async function shownWith(
  services: Pick<Services, 'database' | 'deployments'>,
  task: UserTaskRow,
  text: string | null,
): Promise<UserTaskRow | null> {
  const matches = ({ name, elementId }: UserTaskRow): boolean =>
    text === null || (name !== WITHHELD_TEXT && folded(name ?? elementId).includes(folded(text)));
  const shown = matches(task) ? await withSafeName(services, task) : null;
  return shown !== null && matches(shown) ? shown : null;
}

/** Reads a page of the tasks whose title has the text, or of all tasks if the text is null. */
export async function readTitledPage(
  services: Pick<Services, 'database' | 'deployments'>,
  list: TitledList,
  text: string | null,
  page: PageRequest,
): Promise<Page<UserTaskRow>> {
  const rows: UserTaskRow[] = [];
  let { cursor } = page;
  let leftCount = page.maxScannedRows ?? MAX_TITLES;
  do {
    const batch = await list.read({ ...page, cursor, limit: text === null ? page.limit : BATCH_ROWS });
    for (const task of batch.rows) {
      const shown = await shownWith(services, task, text);
      if (shown === null) continue;
      const last = rows.at(page.limit - 1);
      if (last !== undefined) return { rows, nextCursor: list.cursorAfter(last) };
      rows.push(shown);
    }
    cursor = batch.nextCursor;
    // A short batch has ended early or is the last, and either ends the page.
    leftCount = text === null || batch.rows.length < BATCH_ROWS ? 0 : leftCount - BATCH_ROWS;
  } while (cursor !== null && leftCount > 0);
  return { rows, nextCursor: cursor };
}
