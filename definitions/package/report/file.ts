/**
 * Lints one file without the rest of its package.
 *
 * Nothing is reported that another file could correct, such as a missing channel, schema, decision, called process or label.
 * Payloads are not checked against schemas, and `package.yaml` has its defaults.
 * Each finding names the file as it was given.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { runAtOnce } from '../../../base/steps.ts';
import { checkUses, type CheckedParts } from '../../checks/expressions/check-uses.ts';
import { lintProcess } from '../../checks/lint/index.ts';
import { checkTables } from '../../checks/tables/check-tables.ts';
import { AnyDecision } from '../../dmn/decision-directory.ts';
import { compileDecisions } from '../../dmn/decisions.ts';
import type { PackageFile, PackageIdentity } from '../../model/package-model.ts';
import { readChannels } from '../../notations/channels/read-channels.ts';
import { compileBpmn, type BpmnResult } from '../compile/compile-bpmn.ts';
import { compileFlow } from '../compile/compile-flow.ts';
import { PACKAGE_FILE, readIdentity, SCENARIOS_FOLDER } from '../identity.ts';
import { CHANNELS_FILE } from '../layout.ts';
import { standardFileName } from '../standard-names.ts';
import { sortFindings } from './lint.ts';
import { markAdvice } from './mark-advice.ts';
import { withElementNames } from './name-elements.ts';
import { judgeProofs } from './proofs.ts';

/** @param beside other files that this one may import, which are decision models */
type Lint = (file: PackageFile, beside: readonly PackageFile[]) => readonly Finding[];

const kinds: readonly { readonly isOf: (path: string) => boolean; readonly lint: Lint }[] = [
  { isOf: (path) => nameOf(path).endsWith('.bpmn'), lint: lintModel },
  { isOf: (path) => nameOf(path).endsWith('.dmn'), lint: lintDecisions },
  { isOf: (path) => nameOf(path) === CHANNELS_FILE, lint: lintChannels },
  { isOf: (path) => nameOf(path) === PACKAGE_FILE, lint: lintLabels },
  { isOf: (path) => /\.ya?ml$/i.test(path) && !isScenario(path), lint: lintFlow },
];

export const lintedFiles = `.bpmn, .dmn, ${CHANNELS_FILE}, ${PACKAGE_FILE}, and flows in .yaml`;

/** Returns the findings by line and column, or null if a file of this name cannot be checked alone. */
export function lintFile(file: PackageFile, beside: readonly PackageFile[] = []): readonly Finding[] | null {
  const kind = kinds.find(({ isOf }) => isOf(file.path));
  if (kind === undefined) return null;
  const findings = markAdvice(kind.lint(file, beside));
  return sortFindings(runAtOnce(withElementNames(findings, [file])));
}

/** A scenario cannot be checked without its package. */
function isScenario(path: string): boolean {
  return path.split('/').slice(0, -1).includes(SCENARIOS_FOLDER);
}

function nameOf(path: string): string {
  return standardFileName(path.slice(path.lastIndexOf('/') + 1));
}

/** Any decision may be in the package. */
const decisions = new AnyDecision();

function lintModel(file: PackageFile): readonly Finding[] {
  return ofProcesses(compileBpmn(file, { decisions }));
}

function lintFlow(file: PackageFile): readonly Finding[] {
  return ofProcesses(compileFlow(file, { decisions }));
}

function ofProcesses({ processes, expressions, findings }: BpmnResult): readonly Finding[] {
  const uses = runAtOnce(checkUses({ ...nothingElse, processes, modelExpressions: expressions }));
  return judgeProofs([...findings, ...uses, ...processes.flatMap(lintProcess)], { processes });
}

const nothingElse: CheckedParts = {
  channels: new Map(),
  schemas: new Map(),
  processes: [],
  channelExpressions: [],
  modelExpressions: [],
};

function lintDecisions(file: PackageFile, beside: readonly PackageFile[]): readonly Finding[] {
  const { models, findings } = compileDecisions([file, ...beside]);
  // An imported model may be in another folder of the package.
  const ofFile = findings.filter(
    ({ code, place }) => place.file === file.path && code !== 'SUTRA.DMN.IMPORT_UNKNOWN',
  );
  const model = models.find((each) => each.file === file.path);
  if (model === undefined || ofFile.some(({ severity }) => severity === 'error')) return ofFile;
  return [...ofFile, ...judgeProofs(checkTables(model.source), { processes: [], tables: [model] })];
}

/** Stands in for labels that only `package.yaml` or the folder's name has. */
const unknownIdentity: PackageIdentity = { tenant: 'unknown', module: 'unknown', version: 'unknown' };

function lintChannels(file: PackageFile): readonly Finding[] {
  const { channels, expressions, findings } = readChannels(file, unknownIdentity, null, {
    environment: 'any',
  });
  // A written address contains the labels, which are not known here.
  const ofFile = findings.filter(({ code }) => code !== 'SUTRA.CHANNELS.BIND_INVALID');
  return [...ofFile, ...runAtOnce(checkUses({ ...nothingElse, channels, channelExpressions: expressions }))];
}

function lintLabels(file: PackageFile): readonly Finding[] {
  return readIdentity([{ ...file, path: PACKAGE_FILE }], undefined).findings.map((finding) => {
    return { ...finding, place: { ...finding.place, file: file.path } };
  });
}
