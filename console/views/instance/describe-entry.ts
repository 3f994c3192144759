import { briefSentence, type EventTone } from '../../../history/history-sentences.ts';
import type { HistoryEntry } from '../../../history/shown-entries.ts';

export function capitalised(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export function describeEntry({ event, detail }: HistoryEntry): { text: string; tone: EventTone } {
  const { text, tone } = briefSentence(event, detail);
  return { text: capitalised(text), tone };
}

/** Writes a value as JSON on one line. */
export function oneLineJson(value: unknown): string {
  return JSON.stringify(value ?? null);
}
