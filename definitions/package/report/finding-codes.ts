/** Collects the codes of all findings about a package, so that they can be printed with their remedies. */
import type { CodeTable } from '../../../base/engine-error.ts';
import { lintCodes } from '../../checks/lint/codes.ts';
import { definitionsCodes } from '../../codes.ts';
import { xmlCodes } from '../../data/xml/codes.ts';
import { dmnCodes } from '../../dmn/codes.ts';
import { bpmnCodes } from '../../notations/bpmn/codes.ts';
import { channelsCodes } from '../../notations/channels/codes.ts';
import { flowsCodes } from '../../notations/flows/codes.ts';
import { dialectCodes } from '../../vendors/codes.ts';
import { scenarioCodes } from '../scenarios/codes.ts';

export const findingCodes: CodeTable = {
  ...definitionsCodes,
  ...bpmnCodes,
  ...channelsCodes,
  ...dialectCodes,
  ...dmnCodes,
  ...flowsCodes,
  ...lintCodes,
  ...scenarioCodes,
  ...xmlCodes,
};
