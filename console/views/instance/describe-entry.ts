import { historySentence, type EventTone } from '../../../base/operate/history-sentences.ts';
import type { HistoryEntry } from '../../api/responses.ts';

/** These details would crowd the list. The console shows them when the entry is chosen. */
const LEFT_OUT: Readonly<Record<string, readonly string[]>> = {
  messageReceived: ['key', 'dedupKey'],
  messageUnbuffered: ['messageId'],
  sent: ['idempotencyKey'],
  taskParked: ['taskId'],
  taskLocked: ['lockExpiresAt'],
};

export function describeEntry({ event, detail }: HistoryEntry): { text: string; tone: EventTone } {
  if (event === 'exited') return { text: 'Left', tone: 'neutral' };
  const shown = Object.entries(detail).filter(([name]) => LEFT_OUT[event]?.includes(name) !== true);
  const { text, tone } = historySentence(event, Object.fromEntries(shown));
  return { text: text.charAt(0).toUpperCase() + text.slice(1), tone };
}
