/** Reads how long each process's ended instances are kept, from `retention` in `package.yaml` or Camunda's `historyTimeToLive`. */
import type { Finding } from '../../base/engine-error.ts';
import { formatDuration, parseDuration } from '../../base/iso8601.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { ProcessDefinition } from '../model/model.ts';
import type { Placed } from '../notations/yaml/kinds.ts';

/** This maps a process id to its duration as the author wrote it. */
export type WrittenRetention = ReadonlyMap<string, Placed<string>>;

/**
 * Returns each process's retention in milliseconds. `retention` overrides a model's own value.
 * @param usesTimeToLive the value of `history-time-to-live`
 * @param ceilingMs the value of `sutra.instance.max-retention`
 */
export function retentionOf(
  written: WrittenRetention,
  processes: ReadonlyMap<string, ProcessDefinition>,
  { usesTimeToLive, ceilingMs = Infinity }: { usesTimeToLive: boolean; ceilingMs: number | undefined },
  findings: Finding[],
): ReadonlyMap<string, number> {
  const ofModels = [...processes.values()].flatMap(({ id, historyTimeToLive: text, place }) =>
    // Camunda counts a plain number as days.
    usesTimeToLive && text !== undefined
      ? [[id, { value: text.replace(/^\d+$/, 'P$&D'), place }] as const]
      : [],
  );
  const retention = new Map<string, number>();
  const hasAllProcesses = !findings.some(({ severity }) => severity === 'error');
  for (const [id, { value: text, place }] of new Map([...ofModels, ...written])) {
    const refuse = (code: string, problem: string): void => {
      const message = `${written.has(id) ? 'retention' : 'historyTimeToLive'} of ${quoteText(id)}: ${problem}`;
      findings.push({ code, severity: 'error', message, place });
    };
    const parsed = parseDuration(text);
    if (!parsed.ok) refuse('SUTRA.PACKAGE.VALUE_INVALID', parsed.message);
    else if (hasAllProcesses && !processes.has(id))
      refuse('SUTRA.PACKAGE.VALUE_INVALID', 'the package has no process with this id');
    else if (parsed.ms > ceilingMs)
      refuse(
        'SUTRA.PACKAGE.RETENTION_OVER_CEILING',
        `${text} exceeds sutra.instance.max-retention ${formatDuration(ceilingMs)}`,
      );
    else retention.set(id, parsed.ms);
  }
  return retention;
}
