/** What the commands of schedules and of timer starts share: a run for a given time, and the text of a pause and a resume. */
import { Option } from 'commander';
import { shellWord } from '../../../base/quote-text.ts';
import { rowOf, shown, type Row } from '../../client/row.ts';

export interface TimeOptions {
  readonly at?: string;
  readonly acknowledgeDuplicateRisk?: boolean;
}

export const atOption = (): Option =>
  new Option('--at <time>', 'run once for this past time, such as 2030-03-01T02:00:00Z');

export const riskOption = (): Option =>
  new Option('--acknowledge-duplicate-risk', 'run even if the engine cannot know whether that time has run');

export function timeQuery({ at, acknowledgeDuplicateRisk }: TimeOptions): Record<string, string> {
  return {
    ...(at !== undefined && { at }),
    ...(acknowledgeDuplicateRisk && { acknowledgeDuplicateRisk: 'true' }),
  };
}

export function pauseText(answer: Row): string {
  return `paused since ${shown(answer, 'pausedAt')}`;
}

export function nextText(answer: Row): string {
  return answer['nextAt'] === null ? 'no later time' : `next at ${shown(answer, 'nextAt')}`;
}

/** What the person has named. The command that runs a missed time must name the same, or it could run another tenant's or module's. */
export interface Named {
  readonly name: string;
  readonly tenant?: string | undefined;
  readonly module?: string | undefined;
}

export function resumeText(answer: Row, noun: string, { name, tenant, module }: Named): string {
  const head = `${answer['wasPaused'] === true ? 'resumed' : 'was not paused'}; ${nextText(answer)}`;
  const missed = rowOf(answer, 'missed');
  if (missed === null) return head;
  const pause = `the pause from ${shown(missed, 'from')} to ${shown(missed, 'until')}`;
  const times = Array.isArray(missed['times']) ? missed['times'].map((time) => `  ${String(time)}`) : [];
  if (missed['hasMore'] === true) times.push('  and later ones');
  if (times.length === 0) return `${head}\n${pause} has left no time to run`;
  const place = [...(tenant ? ['--tenant', tenant] : []), ...(module ? ['--module', module] : [])];
  const command = ['sutra', noun, 'run', name, ...place].map(shellWord).join(' ');
  return [head, `${pause} skipped these times. To run one: ${command} --at <time>`, ...times].join('\n');
}
