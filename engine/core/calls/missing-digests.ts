/**
 * Makes the calls heed doubt that a release before 0.9.0 has stored without a digest. Otherwise a timeout could repeat such a call
 * under a new key, although its request may have had its effect.
 */
import { onlyReads } from '../../../definitions/model/connector.ts';
import { http, transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import { channelsAt } from '../semantics/send.ts';
import type { Step } from '../state/step.ts';
import { unknownDigestOf } from './calls-in-doubt.ts';
import { noteHeedingCall } from './overtaken-calls.ts';

/** A computed method may have been a GET. The outbox row knows that, and such a request is never in doubt. */
export function addMissingDigests(step: Step): void {
  for (const wait of step.waits.values()) {
    if (wait.kind !== 'call' || wait.digest !== undefined) continue;
    const channel = channelsAt(step, step.scopeOf(wait))?.outgoingOf?.(wait.requestChannel);
    if (transportKindOf(channel) !== http || onlyReads(channel?.connector)) continue;
    const heeding = { ...wait, digest: unknownDigestOf(channel) };
    step.replaceWait(heeding);
    noteHeedingCall(step, heeding, channel);
  }
}
