/** Builds the notice of some incidents, and gives it the form that its channel asks for. */
import type { Finding } from '../../../base/engine-error.ts';
import type { Value } from '../../../definitions/data/values/value.ts';
import type { TurnBudget } from '../../../definitions/feel.ts';
import { withOffsets } from '../../../definitions/feel/temporal/offsets.ts';
import type { NOTICE_FIELDS } from '../../../definitions/model/channel-uses.ts';
import type { ChannelDefinition, PackageModel } from '../../../definitions/model/package-model.ts';
import { transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import { evaluateAlone } from '../../core/data/evaluate.ts';
import { messageOn } from '../../core/data/outgoing-message.ts';
import { isNamedCode } from '../../core/secrets/named-codes.ts';
import type { SendEffect } from '../../core/state/effect.ts';
import type { RaisedIncident } from '../../ports/work-event.ts';
import type { QueuedGroup } from '../../store/notices.ts';
import { JOB_ELEMENT } from '../../store/runs/jobs.ts';

export type Notice = Readonly<Record<(typeof NOTICE_FIELDS)[number], Value>> & {
  readonly incidentId: string;
};

/** @param consoleUrl is the address of the console, without a slash at its end */
export function noticeOf(
  { oldest, raisedAt, totalCount }: QueuedGroup,
  groups: readonly QueuedGroup[],
  consoleUrl: string,
): Notice {
  const { id: incidentId, tenant, module, instanceId } = oldest;
  const cause = causeOf(oldest);
  const link = consoleUrl + (totalCount === 1 ? pageOf(oldest) : '/incidents');
  const place = [cause.processId, cause.elementId].filter(Boolean).join(' / ');
  const what = `${cause.kind} ${cause.code}${place === '' ? '' : ` at ${place}`}`;
  const text =
    totalCount === 1
      ? `Incident in ${tenant}/${module}: ${what}. ${link}`
      : `${totalCount} incidents in ${tenant}/${module}, most often ${what}. ${link}`;
  return {
    text,
    link,
    tenant,
    module,
    count: totalCount,
    incidentId,
    ...cause,
    instanceId,
    raisedAt: raisedAt.toISOString(),
    groups: groups.map((group) => ({ ...causeOf(group.oldest), count: group.count })),
  };
}

type Cause = Pick<RaisedIncident, 'kind' | 'code' | 'processId' | 'elementId'>;

/** Only a code of the engine leaves, because one that a worker or an expression has chosen may quote a secret. */
function causeOf({ kind, code, processId, elementId }: RaisedIncident): Cause {
  return { kind, code: isNamedCode(code, []) ? code : '(withheld)', processId, elementId };
}

function pageOf({ id, instanceId, elementId }: RaisedIncident): string {
  if (instanceId === null) return `/dead-letters/${id}`;
  return `/${elementId === JOB_ELEMENT ? 'runs' : 'instances'}/${instanceId}`;
}

export function linkWarnings({ noticeChannel }: PackageModel, consoleUrl: string | null): readonly Finding[] {
  if (noticeChannel === undefined || consoleUrl !== null) return [];
  const message =
    'The link in a notice will be only a path, because the setting sutra.console.url is not set.';
  return [
    {
      code: 'SUTRA.DEPLOYMENT.CONSOLE_URL_MISSING',
      severity: 'warning',
      message,
      place: noticeChannel.place,
    },
  ];
}

/** A notice comes from no process, so its delivery and its task have these names in the place of one. */
const NOTICE_SITE = { processId: '(notice)', elementId: 'on-incident' } as const;

/** @throws ElementFailure if an expression of the channel fails, or its format cannot hold the notice */
export function sendOf(
  notice: Notice,
  deploymentId: string,
  channel: ChannelDefinition,
  budget: TurnBudget,
): SendEffect {
  // The codec of a pull channel is for its results.
  const { headers, contentType, body } = messageOn(
    transportKindOf(channel)?.hasWorkers === true ? undefined : channel,
    { headers: {}, contentType: null, body: notice },
    {
      isOfOtherEngine: false,
      evaluate: (expression, find) => evaluateAlone(budget, expression, find),
      sent: withOffsets,
    },
  );
  return {
    kind: 'send',
    ...NOTICE_SITE,
    deploymentId,
    channel: channel.name,
    idempotencyKey: notice.incidentId,
    headers,
    contentType,
    body,
    expectsAnswer: false,
    priority: 0,
    registeredName: null,
    deadlineMs: null,
    terminalWait: null,
  };
}
