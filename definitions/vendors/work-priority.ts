/**
 * Puts the priority that a vendor's file gives a call into the task's header `priority`. The channel reads the priority of
 * its tasks from that header (channels/implicit-channels.ts).
 */
import { shown } from '../data/xml/shown.ts';
import { joined, stringLiteral, trimmed, type Written } from '../data/xml/source-text.ts';
import { MAX_TASK_PRIORITY, MIN_TASK_PRIORITY } from '../model/task-priority.ts';
import { type DialectContext, labelOf, textAt, refuse } from './dialect-context.ts';
import type { ElementDraft } from './element-draft.ts';

/** @param feel the translation of `written` if that is an expression, or null if it is a number */
export function addPriority(
  context: DialectContext,
  draft: ElementDraft,
  channel: Written,
  written: Written,
  feel: Written | null,
): void {
  const { make, channelRequests } = context;
  if (feel === null && !isPriority(written.text.trim())) {
    const message = `the priority ${shown(written.text)} of ${labelOf(draft.base)} is no whole number from ${String(MIN_TASK_PRIORITY)} to ${String(MAX_TASK_PRIORITY)}`;
    refuse(context, 'SUTRA.DIALECT.VALUE_INVALID', written, message);
    return;
  }
  const name = textAt(context, draft.base, 'priority');
  const value = feel === null ? stringLiteral(trimmed(written)) : neverNull(feel);
  draft.addExtension(make.q('header', written, { name, value }));
  channelRequests.push({ name: channel.text, use: 'work', place: channel.place(), hasPriority: true });
}

/** Turns null into the string "null". A null header would be left out, and the task would silently get the default priority. */
function neverNull(feel: Written): Written {
  return joined(feel, ['(for p in [(', feel, ')] return if p = null then "null" else p)[1]']);
}

function isPriority(text: string): boolean {
  const number = Number(text);
  return /^-?\d+$/.test(text) && number >= MIN_TASK_PRIORITY && number <= MAX_TASK_PRIORITY;
}
