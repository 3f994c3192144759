/**
 * Joins the metrics of several processes into one text. Each series gets the label `process_number`. Sums would be wrong
 * for most gauges, and would fall when a process starts again, which Prometheus would read as a reset of the whole counter.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { MetricName } from './metric-table.ts';

const UP: MetricName = 'sutra_process_up';

/** `texts` has the metrics of each process, from number 1. An entry is null if that process did not answer. */
export function mergeMetrics(texts: readonly (string | null)[]): string {
  // Prometheus requires all lines of one metric to stand together, after its comments.
  const metrics = new Map<string, { comments: Set<string>; samples: string[] }>();
  const linesOf = (name: string) =>
    getOrAdd(metrics, name, () => ({ comments: new Set<string>(), samples: [] }));
  for (const [index, text] of texts.entries()) {
    const label = `process_number="${index + 1}"`;
    let lines = linesOf(UP);
    lines.samples.push(`${UP}{${label}} ${text === null ? 0 : 1}`);
    for (const line of text?.split('\n') ?? []) {
      if (line.startsWith('#')) {
        lines = linesOf(line.split(' ', 3)[2] ?? '');
        lines.comments.add(line);
      } else if (line !== '') {
        lines.samples.push(line.replace(/[{ ]/, (mark) => (mark === '{' ? `{${label},` : `{${label}} `)));
      }
    }
  }
  return [...metrics.values()]
    .map(({ comments, samples }) => `${[...comments, ...samples].join('\n')}\n`)
    .join('\n');
}
