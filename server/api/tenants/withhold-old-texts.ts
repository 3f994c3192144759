/**
 * Withholds the errors, codes and published values that an earlier release has stored for ended tasks and deliveries of
 * packages with secrets. Their requests are gone, so nothing tells which words are secrets, and the whole text goes.
 */
import { parseExactJsonText } from '../../../definitions/data/values/exact-json.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { WITHHELD_TEXT } from '../../../engine/core/hiding/hidden-spans.ts';
import { plainDeploymentIds } from '../../../engine/deployments/plain-deployments.ts';
import { codesNamedIn, isNamedCode } from '../../../engine/intake/named-codes.ts';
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

/**
 * The numbers of rows since the first request: those that are withheld, and those that stay, by their reason. `early` counts the
 * requests that came while old texts could still be added.
 */
export type Counts = Record<'deleted' | 'early' | 'failed' | 'withheld', number>;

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
  if (!old.isFinal) counts.early += 1;
  const { modules, codes } = await readOldVersions(services, old);
  const wanted = { ...old, modules };
  const countBefore = counts.withheld;
  let readCount = 0;
  for (const [index, column] of TEXT_COLUMNS.entries()) {
    if (index < start.index || modules.length === 0) continue;
    let key: readonly string[] | null = (index === start.index ? start.key : null) ?? firstKeyOf(column);
    while (key !== null) {
      if (readCount + counts.withheld - countBefore >= MAX_STEPS) {
        const numbers = [counts.withheld, counts.deleted, counts.failed, counts.early].map(String);
        return { counts, nextCursor: encodeCursor(listOf(index), [...numbers, ...key]) };
      }
      const { texts, lastKey } = await readOldTexts(database, column, wanted, key);
      for (const row of texts.filter(({ text }) => text !== null)) {
        const model = row.deploymentId === null ? null : await deployments.model(row.deploymentId);
        const isNamed = (code: string): boolean => codes.has(code) || isNamedCode(code, [model]);
        const text = withheldText(column, row, old, isNamed);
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
  if (cursor === null)
    return { index: 0, key: null, counts: { withheld: 0, deleted: 0, failed: 0, early: 0 } };
  const index = TEXT_COLUMNS.findIndex((_, each) => isCursorOf(listOf(each), cursor));
  const keyParts = Object.values(TEXT_COLUMNS[index]?.table.key ?? {}).map(
    (type) => KEY_PARTS[type] ?? DIGITS_PART,
  );
  const [withheld, deleted, failed, early, ...key] = decodeCursor(listOf(index), cursor, [
    DIGITS_PART,
    DIGITS_PART,
    DIGITS_PART,
    DIGITS_PART,
    ...keyParts,
  ]);
  return {
    index,
    key,
    counts: {
      withheld: Number(withheld),
      deleted: Number(deleted),
      failed: Number(failed),
      early: Number(early),
    },
  };
}

interface OldVersions {
  readonly key: string;
  /** These modules have secrets or an unreadable version, call such a module, or are called by one. */
  readonly modules: readonly string[];
  /** A history may have the codes of earlier versions and of called packages. */
  readonly codes: ReadonlySet<string | null>;
}

/** Retired versions must be compiled to judge them, so the result is kept for the next request. */
const lastVersions = new WeakMap<Services, OldVersions>();

async function readOldVersions(
  services: Services,
  { tenant, writtenBefore }: OldTexts,
): Promise<OldVersions> {
  const key = `${tenant} ${writtenBefore.getTime()}`;
  const last = lastVersions.get(services);
  if (last?.key === key) return last;
  const versions = await listOldVersions(services.database, tenant);
  const readable = [];
  for (const { id, hasFormerSecrets } of versions) {
    const model = await services.deployments.model(id);
    if (model !== null) readable.push({ model, hasFormerSecrets });
  }
  const plainIds = plainDeploymentIds(readable);
  const modules = versions.filter(({ id }) => !plainIds.has(id)).map(({ module }) => module);
  const codes = new Set(readable.flatMap(({ model }) => [...codesNamedIn(model)]));
  lastVersions.set(services, { key, modules, codes });
  return { key, modules, codes };
}

type IsNamed = (code: string) => boolean;

function withheldText({ kind }: TextColumn, row: OldText, old: OldTexts, isNamed: IsNamed): string {
  const text = row.text ?? '';
  if (kind === 'history') {
    const entries = journalOf(text);
    const withheld = entries.map((entry) => withheldEntry(entry, row, old, isNamed));
    return withheld.some((entry, index) => entry !== entries[index]) ? toPlainJson(withheld) : text;
  }
  if (kind !== 'published') return kind === 'code' && isNamed(text) ? text : WITHHELD_TEXT;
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
  isNamed: IsNamed,
): JournalEntry {
  // The engine has written this message from the models alone.
  if (entry.event === 'migrationWarning') return entry;
  const { detail } = entry;
  // A later turn may have copied the last error of an older task, before the backfill had reached it.
  const isOldTask = new Date(String(detail['parkedAt'])) < writtenBefore;
  const fields =
    at < writtenBefore ? ['code', 'errorMessage', 'lastError', 'message'] : isOldTask ? ['lastError'] : [];
  const shown = fields.filter((field) => {
    const text = detail[field];
    return typeof text === 'string' && text !== WITHHELD_TEXT && !(field === 'code' && isNamed(text));
  });
  if (shown.length === 0) return entry;
  return {
    ...entry,
    detail: { ...detail, ...Object.fromEntries(shown.map((field) => [field, WITHHELD_TEXT])) },
  };
}
