import { formatDuration } from '../iso8601.ts';

export const MAX_RETRY_TIMEOUT = 'sutra.external-task.max-retry-timeout';

const WORDS = {
  [MAX_RETRY_TIMEOUT]: { asked: 'a delay of #', show: formatDuration },
  'sutra.external-task.max-retries': { asked: '# attempts', show: String },
  'sutra.external-task.max-tasks': { asked: '# tasks', show: String },
  'sutra.buffer.max-duration': { asked: 'a wait of #', show: formatDuration },
} as const;

/** An excess is a value over a ceiling that is refused only under `sutra.ceilings.enforce`. Durations are in milliseconds. */
export interface Excess {
  readonly setting: keyof typeof WORDS;
  /** This names who asks, as in `a job on channel "mail"`. */
  readonly source: string;
  readonly amount: number;
  readonly ceiling: number;
}

export function describeExcess({ setting, source, amount, ceiling }: Excess): string {
  const { asked, show } = WORDS[setting];
  return `${source} asks for ${asked.replace('#', show(amount))}, over ${setting}, which is ${show(ceiling)}`;
}
