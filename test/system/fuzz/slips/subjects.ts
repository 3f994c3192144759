/** Reads the packages in which slips are made: every example and template, and each flow also converted to BPMN. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { parse } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { PackageFile } from '../../../../definitions/model/package-model.ts';
import { flowToBpmn } from '../../../../definitions/package/compile/convert.ts';
import { readPackageFolder } from '../../../../definitions/package/folder.ts';

export interface Subject {
  readonly name: string;
  readonly notation: 'flows' | 'bpmn';
  readonly files: readonly PackageFile[];
  /** The oracle runs these besides the package's own. Lint never sees them. */
  readonly addedScenarios: readonly PackageFile[];
}

/** The files of a later folder replace those of an earlier one. */
export const FOLDERS = {
  agent: ['examples/agent/workflow'],
  'broker-orders': ['examples/broker-orders'],
  claim: ['examples/claim'],
  'expense-approval': ['examples/expense-approval'],
  'nightly-batch': ['examples/nightly-batch'],
  'order-scoring': ['examples/order-scoring'],
  'order-scoring-flow': ['examples/order-scoring-flow'],
  payment: ['examples/payment'],
  'payment-message': ['examples/payment-message'],
  saga: ['examples/saga'],
  shop: ['examples/demo/shop'],
  subscription: ['examples/subscription/workflow'],
  'bpmn-template': ['cli/templates/package', 'cli/templates/bpmn'],
  'flow-template': ['cli/templates/package', 'cli/templates/flow'],
  'typed-template': ['cli/templates/package', 'cli/templates/flow', 'cli/templates/typed'],
};

const pathOf = (folder: string) => fileURLToPath(new URL(`../../../../${folder}`, import.meta.url));

const isFlow = ({ path }: PackageFile) => path.startsWith('flows/');
export const isModel = ({ path }: { path: string }) => /^(?:flows|bpmn)\//.test(path);

export async function readSubjects(): Promise<Subject[]> {
  const subjects: Subject[] = [];
  for (const [name, folders] of Object.entries(FOLDERS)) {
    const read = await Promise.all(folders.map((folder) => readPackageFolder(pathOf(folder))));
    const files = [...new Map(read.flat().map((file) => [file.path, file])).values()];
    const added = pathOf(`test/fixtures/slip-scenarios/${name.replace(/-flow$/, '')}`);
    const addedScenarios = existsSync(added) ? await readPackageFolder(added) : [];
    if (files.some(isFlow)) subjects.push({ name, notation: 'flows', addedScenarios, files });
    subjects.push({ name, notation: 'bpmn', addedScenarios, files: files.map(asBpmn) });
  }
  return subjects;
}

function asBpmn(file: PackageFile): PackageFile {
  if (!isFlow(file)) return file;
  const { text } = flowToBpmn(file);
  assert.ok(text, `${file.path} cannot be converted`);
  return { path: `bpmn/${parse(file.path).name}.bpmn`, content: Buffer.from(text) };
}
