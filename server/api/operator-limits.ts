import type { Settings } from '../../config/settings.ts';
import type { LintOptions } from '../../definitions/package/report/lint.ts';

/** Returns the limits against which lint checks a package for an engine with these settings. */
export function operatorLimitsOf({
  externalTask,
  codec,
  buffer,
  instance,
}: Settings): NonNullable<LintOptions['operator']> {
  return {
    ...externalTask,
    ...codec,
    maxBufferMs: buffer.maxDurationMs,
    hasRetention: instance.retentionMs !== null,
  };
}
