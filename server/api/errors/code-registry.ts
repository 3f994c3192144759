/** The registry of all error codes, with the meaning and HTTP status of each. */
import type { CodeRow, CodeTable } from '../../../base/engine-error.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { httpChannelCodes } from '../../../channels/http/codes.ts';
import { pullCodes } from '../../../channels/pull/codes.ts';
import { serviceCodes } from '../../../channels/pull/services/codes.ts';
import { streamCodes } from '../../../channels/pull/streams/codes.ts';
import { workerCodes } from '../../../channels/pull/workers/codes.ts';
import { configCodes } from '../../../config/codes.ts';
import { lintCodes } from '../../../definitions/checks/lint/codes.ts';
import { definitionsCodes } from '../../../definitions/codes.ts';
import { xmlCodes } from '../../../definitions/data/xml/codes.ts';
import { dmnCodes } from '../../../definitions/dmn/codes.ts';
import { bpmnCodes } from '../../../definitions/notations/bpmn/codes.ts';
import { channelsCodes } from '../../../definitions/notations/channels/codes.ts';
import { flowsCodes } from '../../../definitions/notations/flows/codes.ts';
import { scenarioCodes } from '../../../definitions/package/scenarios/codes.ts';
import { dialectCodes } from '../../../definitions/vendors/codes.ts';
import { coreCodes } from '../../../engine/core/state/codes.ts';
import { deploymentCodes } from '../../../engine/deployments/codes.ts';
import { relayCodes } from '../../../engine/relay/codes.ts';
import { runCodes } from '../../../engine/runs/codes.ts';
import { storeCodes } from '../../../engine/store/driver/codes.ts';
import { exportCodes } from '../../../engine/store/export/codes.ts';
import { splitCodes } from '../../../engine/store/split/codes.ts';
import { intakeCodes } from '../../../engine/turns/codes.ts';
import { compatCodes } from './camunda-codes.ts';
import { serverCodes } from './codes.ts';

/** One folder's table, under the folder's name: the order is the order of `docs/reference/errors.md`. */
export const codeTables: ReadonlyArray<readonly [folder: string, table: CodeTable]> = [
  ['config', configCodes],
  ['definitions', definitionsCodes],
  ['definitions/data/xml', xmlCodes],
  ['definitions/notations/bpmn', bpmnCodes],
  ['definitions/vendors', dialectCodes],
  ['definitions/dmn', dmnCodes],
  ['definitions/notations/flows', flowsCodes],
  ['definitions/notations/channels', channelsCodes],
  ['definitions/checks/lint', lintCodes],
  ['definitions/package/scenarios', scenarioCodes],
  ['engine/core/state', coreCodes],
  ['engine/store/driver', storeCodes],
  ['engine/store/split', splitCodes],
  ['engine/store/export', exportCodes],
  ['engine/turns', intakeCodes],
  ['engine/relay', relayCodes],
  ['engine/deployments', deploymentCodes],
  ['engine/runs', runCodes],
  ['channels/pull', pullCodes],
  ['channels/pull/services', serviceCodes],
  ['channels/pull/streams', streamCodes],
  ['channels/pull/workers', workerCodes],
  ['server/api/errors', compatCodes],
  ['channels/http', httpChannelCodes],
  ['server/api/errors', serverCodes],
];

function mergeTables(): ReadonlyMap<string, CodeRow> {
  const rows = new Map<string, CodeRow>();
  for (const [folder, table] of codeTables) {
    for (const [code, row] of Object.entries(table)) {
      if (rows.has(code)) throw new InvariantError(`code ${code} of ${folder} is declared twice`);
      rows.set(code, row);
    }
  }
  return rows;
}

export const codeRegistry: ReadonlyMap<string, CodeRow> = mergeTables();
