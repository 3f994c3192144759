import { capitalized } from '../../../base/quote-text.ts';
import { briefSentence, type EventTone } from '../../../history/history-sentences.ts';
import type { HistoryEntry } from '../../../history/shown-entries.ts';

export function describeEntry({ event, detail }: HistoryEntry): { text: string; tone: EventTone } {
  const { text, tone } = briefSentence(event, detail);
  return { text: capitalized(text), tone };
}

/** Writes a value as JSON on one line. */
export function oneLineJson(value: unknown): string {
  return JSON.stringify(value ?? null);
}
