/** Marks the warnings whose code makes them advice. */
import type { Finding } from '../../../base/engine-error.ts';
import { ADVICE_CODES, asAdvice } from '../../advice.ts';

/** Errors stay as they are, because a package that has one cannot run. */
export function markAdvice(findings: readonly Finding[]): readonly Finding[] {
  return findings.map((finding) =>
    finding.severity === 'warning' && ADVICE_CODES.includes(finding.code) ? asAdvice(finding) : finding,
  );
}
