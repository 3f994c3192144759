/** Builds the views of jobs, contracts and replay previews. */
import { isUtf8 } from 'node:buffer';
import { formatDuration } from '../../../base/iso8601.ts';
import { parseExactJson } from '../../../definitions/data/values/exact-json.ts';
import { serviceOf } from '../../../definitions/model/service-policy.ts';
import type { TaskTerms } from '../../../definitions/model/task-contract.ts';
import {
  contractDigest,
  contractDocumentOf,
  contractTermsOf,
} from '../../../definitions/package/contract-document.ts';
import type { JobWarning } from '../../../engine/runs/refusals.ts';
import { splitVersion, type ReplayPreview, type Upgrade } from '../../../engine/runs/replay.ts';
import type { ServedChannel } from '../../../engine/runs/run-channels.ts';
import type { Execution, JobRow } from '../../../engine/store/queries/runs.ts';
import { bodyFormOf } from '../http/media-type.ts';
import { backoffView } from './service-view.ts';

type View = Record<string, unknown>;

export function jobView(
  { position: _, terms, contentType, result, replacedBy, ...job }: JobRow,
  executions: readonly Execution[],
): View {
  return {
    ...job,
    policy: policyView(terms),
    policyVersion: terms.policyVersion ?? null,
    executions: executions.map(executionView),
    ...resultView(contentType, result),
    ...(replacedBy === null ? {} : { replacedBy }),
  };
}

/** An answer has the field `warnings` only if there are any. */
export function warningsView(warnings: readonly JobWarning[]): View {
  return warnings.length === 0 ? {} : { warnings };
}

function executionView({ taskId: _, ...execution }: Execution): View {
  return execution;
}

function resultView(contentType: string | null, result: Uint8Array | null): View {
  if (contentType === null) return { result: null };
  if (result === null) return {};
  const form = bodyFormOf(contentType);
  const parsed = form === 'json' ? parseExactJson(result) : null;
  if (parsed?.ok === true) return { result: parsed.value };
  const bytes = Buffer.from(result);
  if (form === 'text' && isUtf8(bytes)) return { result: bytes.toString(), resultContentType: contentType };
  return { resultBase64: bytes.toString('base64'), resultContentType: contentType };
}

function policyView({ backoff, timeoutMs, effect, isReplayForbidden }: TaskTerms): View {
  return {
    retryPolicy: backoff && backoffView(backoff),
    timeout: timeoutMs === null ? null : formatDuration(timeoutMs),
    effect,
    replaySafety: isReplayForbidden === true ? 'FORBIDDEN' : 'ALLOWED',
  };
}

export function contractView({ model, channel, source }: ServedChannel): View {
  const { tenant, module } = model.identity;
  const schemaOf = (folder: string | null = null): unknown => {
    const files = model.schemas.get(folder ?? '');
    return files?.get('default') ?? (files?.size === 1 ? [...files.values()][0] : null);
  };
  return {
    tenant,
    module,
    channel: channel.name,
    contractVersion: splitVersion(channel.name)[1],
    service: serviceOf(channel),
    source: source === 'package' ? 'package' : 'published',
    digest: contractDigest(contractDocumentOf(model, channel)),
    inputSchema: schemaOf(channel.task?.contract?.inputSchemaName),
    outputSchema: schemaOf(channel.schemaName),
    ...policyView(contractTermsOf(channel)),
  };
}

export function previewView(
  { task, version, refusal, upgrades }: ReplayPreview,
  executions: readonly Execution[],
): View {
  return {
    taskId: task.id,
    instanceId: task.instanceId,
    channel: task.channel,
    handlerVersion: version,
    isReplayable: refusal === null,
    reason: refusal?.message ?? null,
    ...policyView(task.terms),
    attempts: task.attempts,
    lastError: task.lastError,
    executions: executions.map(executionView),
    upgrades: upgrades.map(upgradeView),
  };
}

function upgradeView({ served, version, terms, inputError, isForbidden, changes }: Upgrade): View {
  return {
    channel: served.channel.name,
    contractVersion: version,
    handlerVersion: version,
    ...policyView(terms),
    isInputCompatible: inputError === null,
    inputError,
    isSelectable: inputError === null && !isForbidden,
    changes,
  };
}
