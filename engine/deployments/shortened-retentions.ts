/** Finds the stored instances that a package would have deleted sooner, as by its first retention, or by a rollback of a longer one. */
import type { Finding } from '../../base/engine-error.ts';
import { formatDuration } from '../../base/iso8601.ts';
import { RETENTION_SHORTENED } from '../../base/operate/acceptable.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { keptMsOf, listChangedRetentions, type RetentionSettings } from '../store/maintenance/retentions.ts';

/** Gives one finding for each process, about its latest version that loses time. */
export async function shortenedRetentions(
  runner: StatementRunner,
  model: PackageModel,
  settings: RetentionSettings,
): Promise<readonly Finding[]> {
  const findings = new Map<string, Finding>();
  for (const stated of await listChangedRetentions(runner, model)) {
    const { processId, version, ownMs } = stated;
    const beforeMs = keptMsOf(stated, settings);
    const afterMs = keptMsOf({ ownMs, latestMs: model.retention?.get(processId) ?? null }, settings);
    if (afterMs >= beforeMs) continue;
    const before = beforeMs === Infinity ? 'for ever' : `for ${formatDuration(beforeMs)}`;
    const message =
      `The instances of ${quoteText(processId)} in version ${version} are kept ${before}, and would be deleted ${formatDuration(afterMs)} after their end. ` +
      'Export them first, or give the process a longer retention.';
    const place = { file: 'package.yaml' };
    findings.set(processId, { code: RETENTION_SHORTENED, severity: 'warning', message, place });
  }
  return [...findings.values()];
}
