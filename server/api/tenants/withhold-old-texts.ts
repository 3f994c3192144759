/**
 * Withholds the errors, codes and published values that a release before 0.8.0 has stored for ended tasks and deliveries of
 * packages with secrets. Their requests are gone, so nothing tells which words are secrets, and the whole text goes.
 */
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { WITHHELD_TEXT } from '../../../engine/core/hiding/hidden-spans.ts';
import { plainDeploymentIds } from '../../../engine/deployments/plain-deployments.ts';
import { isNamedCode } from '../../../engine/intake/named-codes.ts';
import {
  decodeCursor,
  DIGITS_PART,
  encodeCursor,
  FIRST_ID,
  isCursorOf,
  UUID_PART,
} from '../../../engine/store/queries/list.ts';
import {
  listOldVersions,
  readOldTexts,
  replaceOldText,
  TEXT_COLUMNS,
  type OldText,
  type OldTexts,
  type TextColumn,
} from '../../../engine/store/tasks/old-texts.ts';
import type { Services } from '../services.ts';
import { journalOf, type JournalEntry } from '../views/timeline.ts';

interface Request {
  readonly dryRun: boolean;
  readonly deletedInstances: boolean;
  readonly cursor: string | null;
}

/** The numbers of rows since the first request: those that are withheld, and those that stay, by their reason. */
export type Counts = Record<'deleted' | 'failed' | 'withheld', number>;

/** A request begins no further read after this many reads and changes. The number is a guess. */
const MAX_STEPS = 200;

/** Does a part of the work. The cursor is null once all is done. */
export async function withholdOldTexts(
  services: Services,
  old: OldTexts,
  { dryRun, deletedInstances, cursor }: Request,
): Promise<{ readonly counts: Counts; readonly nextCursor: string | null }> {
  const { database, deployments } = services;
  const listOf = (index: number): string =>
    ['old_texts', old.tenant, old.writtenBefore.getTime(), dryRun, deletedInstances, index].join(' ');
  const { counts, ...start } = positionOf(cursor, listOf);
  const wanted = { ...old, modules: await modulesWithSecrets(services, old) };
  const countBefore = counts.withheld;
  let readCount = 0;
  for (const [index, column] of TEXT_COLUMNS.entries()) {
    if (index < start.index || wanted.modules.length === 0) continue;
    let key: readonly string[] | null = (index === start.index ? start.key : null) ?? firstKeyOf(column);
    while (key !== null) {
      if (readCount + counts.withheld - countBefore >= MAX_STEPS) {
        const numbers = [counts.withheld, counts.deleted, counts.failed].map(String);
        return { counts, nextCursor: encodeCursor(listOf(index), [...numbers, ...key]) };
      }
      const { texts, lastKey } = await readOldTexts(database, column, wanted, key);
      for (const row of texts.filter(({ text }) => text !== null)) {
        const model = row.deploymentId === null ? null : await deployments.model(row.deploymentId);
        const text = withheldText(column, row, old, model);
        if (text === row.text) continue;
        const exception = row.exception === 'deleted' && deletedInstances ? null : row.exception;
        counts[exception ?? 'withheld'] += 1;
        if (exception === null && !dryRun) await replaceOldText(database, column, row, text);
      }
      key = lastKey;
      readCount += 1;
    }
  }
  return { counts, nextCursor: null };
}

function firstKeyOf({ table }: TextColumn): readonly string[] {
  return Object.values(table.key).map((type) => (type === 'uuid' ? FIRST_ID : '0'));
}

const KEY_PARTS: Readonly<Record<string, RegExp>> = { uuid: UUID_PART, integer: /^\d{1,9}$/ };

function positionOf(
  cursor: string | null,
  listOf: (index: number) => string,
): { readonly index: number; readonly key: readonly string[] | null; readonly counts: Counts } {
  if (cursor === null) return { index: 0, key: null, counts: { withheld: 0, deleted: 0, failed: 0 } };
  const index = TEXT_COLUMNS.findIndex((_, each) => isCursorOf(listOf(each), cursor));
  const keyParts = Object.values(TEXT_COLUMNS[index]?.table.key ?? {}).map(
    (type) => KEY_PARTS[type] ?? DIGITS_PART,
  );
  const [withheld, deleted, failed, ...key] = decodeCursor(listOf(index), cursor, [
    DIGITS_PART,
    DIGITS_PART,
    DIGITS_PART,
    ...keyParts,
  ]);
  return {
    index,
    key,
    counts: { withheld: Number(withheld), deleted: Number(deleted), failed: Number(failed) },
  };
}

/** Retired versions must be compiled to judge them, so the result is kept for the next request. */
const lastModules = new WeakMap<Services, { readonly key: string; readonly modules: readonly string[] }>();

/** These include the modules that call one with secrets, or are called by it. An unreadable version may have secrets. */
async function modulesWithSecrets(
  services: Services,
  { tenant, writtenBefore }: OldTexts,
): Promise<readonly string[]> {
  const key = `${tenant} ${writtenBefore.getTime()}`;
  const last = lastModules.get(services);
  if (last?.key === key) return last.modules;
  const versions = await listOldVersions(services.database, tenant, writtenBefore);
  const readable = [];
  for (const { id, hasFormerSecrets } of versions) {
    const model = await services.deployments.model(id);
    if (model !== null) readable.push({ model, hasFormerSecrets });
  }
  const plainIds = plainDeploymentIds(readable);
  const modules = versions.filter(({ id }) => !plainIds.has(id)).map(({ module }) => module);
  lastModules.set(services, { key, modules });
  return modules;
}

function withheldText({ kind }: TextColumn, row: OldText, old: OldTexts, model: PackageModel | null): string {
  const text = row.text ?? '';
  if (kind === 'history') {
    const entries = journalOf(text);
    const withheld = entries.map((entry) => withheldEntry(entry, row, old, model));
    return withheld.some((entry, index) => entry !== entries[index]) ? toPlainJson(withheld) : text;
  }
  if (kind !== 'published') return kind === 'code' && isNamedCode(text, [model]) ? text : WITHHELD_TEXT;
  // The values keep their number, because the ids of their events count them.
  const parsed = parseExactJsonText(text);
  return parsed.ok && Array.isArray(parsed.value)
    ? JSON.stringify(parsed.value.map(() => WITHHELD_TEXT))
    : text;
}

function withheldEntry(
  entry: JournalEntry,
  { at }: OldText,
  { writtenBefore }: OldTexts,
  model: PackageModel | null,
): JournalEntry {
  const { detail } = entry;
  // A later turn may have copied the last error of an older task, before the backfill had reached it.
  const isOldTask = new Date(String(detail['parkedAt'])) < writtenBefore;
  const fields =
    at < writtenBefore ? ['code', 'errorMessage', 'lastError', 'message'] : isOldTask ? ['lastError'] : [];
  const shown = fields.filter((field) => {
    const text = detail[field];
    return (
      typeof text === 'string' && text !== WITHHELD_TEXT && !(field === 'code' && isNamedCode(text, [model]))
    );
  });
  if (shown.length === 0) return entry;
  return {
    ...entry,
    detail: { ...detail, ...Object.fromEntries(shown.map((field) => [field, WITHHELD_TEXT])) },
  };
}
