/**
 * Hides the short secrets that an earlier release has left in errors, their codes, progress notes and published values. Only a request
 * tells which secrets those may quote, so this reaches the texts of the tasks and deliveries that still exist.
 * It warns of the others, which only an operator may withhold (`api/tenants/withhold-old-texts.ts`).
 */
import { hiddenSpansOf, joinedSpans } from '../engine/core/hiding/hidden-spans.ts';
import { isNamedCode } from '../engine/intake/named-codes.ts';
import { withHiddenNote, type RequestSecrets, type Secrets } from '../engine/intake/request-secrets.ts';
import type { Backfill } from '../engine/scheduler/backfill-loop.ts';
import { errorLabel, isOutage } from '../engine/scheduler/refusal.ts';
import type { Database } from '../engine/store/driver/database.ts';
import { readExternalTask } from '../engine/store/queries/tasks.ts';
import { listOldTexts, oldTextsNotice } from '../engine/store/tasks/old-texts.ts';
import {
  listReportedRequests,
  readReportedTexts,
  readSentRequest,
  replaceHiddenSpans,
  replaceReportedText,
  type ReportedRequest,
  type ReportedText,
} from '../engine/store/tasks/reported-texts.ts';
import type { Log } from '../engine/telemetry/observe.ts';

interface Deps {
  readonly database: Database;
  readonly secrets: RequestSecrets;
  readonly log: Log;
}

const BATCH_SIZE = 100;

/** A later pass must not take a word of a placeholder for a secret. */
const PLACEHOLDERS = /\{"withheld":"[^"]*"\}/g;

export function secretsBackfill(deps: Deps): Backfill {
  const { database, secrets, log } = deps;
  let hasWarned = false;
  return async ({ afterId, since }) => {
    for (const old of hasWarned ? [] : await listOldTexts(database))
      log.warn('secrets.old-texts', { tenant: old.tenant, notice: oldTextsNotice(old) });
    hasWarned = true;
    const requests = secrets.isInUse ? await listReportedRequests(database, afterId, since, BATCH_SIZE) : [];
    let isWhole = true;
    for (const request of requests.filter(({ isWanted }) => isWanted)) {
      try {
        if (await secrets.needsHiding(request.deploymentId)) await hideTexts(deps, request);
      } catch (error) {
        if (isOutage(error)) throw error;
        log.warn('backfill.failed', { cause: errorLabel(error), instanceId: request.instanceId });
        isWhole = false;
      }
    }
    return { lastId: requests[BATCH_SIZE - 1]?.id ?? null, isWhole };
  };
}

async function hideTexts({ database, secrets }: Deps, request: ReportedRequest): Promise<void> {
  const sent = await (request.isTask ? readExternalTask : readSentRequest)(database, request.id);
  if (sent === null) return;
  const found = await secrets.of(sent);
  let texts = await readReportedTexts(database, request, undefined);
  while (texts.length > 0) {
    for (const each of texts) await hideText(database, request, each, found);
    texts = await readReportedTexts(database, request, texts.at(-1));
  }
}

async function hideText(
  database: Database,
  request: ReportedRequest,
  reported: ReportedText,
  secrets: Secrets,
): Promise<void> {
  const { place, text, hidden } = reported;
  if (secrets.values.spansIn(text.replaceAll(PLACEHOLDERS, '\0')).length === 0) return;
  if (place === 'message' || place === 'details') {
    // The positions that are hidden already may be those of values that are no longer known.
    const spans = joinedSpans([...(hidden?.[place]?.spans ?? []), ...secrets.values.spansIn(text)]);
    await replaceHiddenSpans(database, reported, hiddenSpansOf(text, spans));
    return;
  }
  if (place === 'code' && isNamedCode(text, secrets.models)) return;
  const isNote = place === 'progress' || place === 'published';
  const shown = isNote
    ? withHiddenNote(text, place === 'published' ? 'list' : 'value', secrets)
    : secrets.values.hide(text);
  await replaceReportedText(database, request, reported, shown);
}
