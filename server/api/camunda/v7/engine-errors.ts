/** Maps our error codes to Camunda's exception names. The default is `RestException`. */
import type { Finding } from '../../../../base/engine-error.ts';
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { Problem } from '../../errors/problem.ts';

/** Camunda's exception name for each of our error codes. */
export const camundaTypes: Readonly<Record<string, string>> = {
  'SUTRA.COMPAT.REQUEST_INVALID': 'InvalidRequestException',
  'SUTRA.COMPAT.MULTIPART_INVALID': 'InvalidRequestException',
  'SUTRA.COMPAT.UPLOAD_REFUSED': 'InvalidRequestException',
  'SUTRA.COMPAT.SEARCH_TOO_WIDE': 'InvalidRequestException',
  'SUTRA.COMPAT.NOT_FOUND': 'InvalidRequestException',
  'SUTRA.COMPAT.ROUTE_UNKNOWN': 'NotFoundException',
  'SUTRA.COMPAT.METHOD_NOT_ALLOWED': 'NotAllowedException',
  'SUTRA.COMPAT.MEDIA_TYPE': 'NotSupportedException',
  'SUTRA.COMPAT.PROCESS_SHARED': 'ProcessEngineException',
  'SUTRA.COMPAT.MESSAGE_MISMATCH': 'MismatchingMessageCorrelationException',
  'SUTRA.DEPLOYMENT.INVALID': 'ParseException',
  'SUTRA.USER_TASK.NOT_FOUND': 'InvalidRequestException',
  'SUTRA.USER_TASK.ALREADY_ASSIGNED': 'TaskAlreadyClaimedException',
  'SUTRA.INSTANCE.NOT_FOUND': 'InvalidRequestException',
  'SUTRA.OPERATE.ID_INVALID': 'InvalidRequestException',
};

/** Returns the `details` of a `ParseException`: an invalid deployment's findings by file. Any other problem gives null. */
export function parseDetails({ code, attributes }: Problem): object | null {
  const { findings } = attributes;
  if (code !== 'SUTRA.DEPLOYMENT.INVALID' || !Array.isArray(findings)) return null;
  const byFile = new Map<string, unknown[]>();
  for (const { code: found, message, place } of findings as readonly Finding[]) {
    const { file, line = 0, column = 0, elementId = null } = place;
    getOrAdd(byFile, file?.replace(/^(?:bpmn|rules)\//, '') ?? 'package', () => []).push({
      message: `${found}: ${message}`,
      line,
      column,
      mainElementId: elementId,
      elementIds: elementId === null ? [] : [elementId],
    });
  }
  return Object.fromEntries([...byFile].map(([file, errors]) => [file, { errors, warnings: [] }]));
}
