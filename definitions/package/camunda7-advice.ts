import type { Finding } from '../../base/engine-error.ts';
import { NEWEST_EDITION } from '../edition.ts';
import type { PackageModel } from '../model/package-model.ts';
import { readIdentity } from './identity.ts';

/** Tells a package without `edition`, once, that release 0.3.0 ran its Camunda 7 processes by other rules. */
export function camunda7Advice({ processes, files }: PackageModel): readonly Finding[] {
  const first = [...processes.values()].find(({ depthFirst }) => depthFirst !== undefined);
  if (first === undefined || readIdentity(files, undefined).namedEdition !== undefined) return [];
  const message =
    'the Camunda 7 processes of this package run by that engine’s rules, and release 0.3.0 ran them by those of BPMN; ' +
    `name edition ${NEWEST_EDITION} or 3.5 to confirm that, or edition 3 to keep the earlier rules`;
  return [
    {
      code: 'SUTRA.PACKAGE.MEANING_CHANGED',
      severity: 'warning',
      message,
      place: first.place,
      isAdvice: true,
    },
  ];
}
