import { EngineError } from '../engine-error.ts';
import { formatDuration } from '../iso8601.ts';

export const MAX_RETRY_TIMEOUT = 'sutra.external-task.max-retry-timeout';

const WORDS = {
  [MAX_RETRY_TIMEOUT]: { asked: 'a delay of #', show: formatDuration },
  'sutra.external-task.max-retries': { asked: '# attempts', show: String },
} as const;

/** An excess is a value of a retry that is over a ceiling. Durations are in milliseconds. */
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

/** Returns the refusal of a request whose `field` asks for the excess. */
export function excessRefusal(excess: Excess, field: string): EngineError {
  const { setting, amount, ceiling } = excess;
  const { show } = WORDS[setting];
  const attributes = { field, ceiling: setting, value: show(amount), limit: show(ceiling) };
  return new EngineError('SUTRA.HTTP.FIELD_INVALID', describeExcess(excess), { attributes });
}

/** The module whose stored work has an excess. */
export interface ExcessOwner {
  readonly tenant: string;
  readonly module: string;
}
