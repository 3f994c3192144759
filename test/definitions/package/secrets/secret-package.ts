/** Builds small packages whose flow `p` declares `card` sensitive. */
import assert from 'node:assert/strict';
import { runAtOnce } from '../../../../base/steps.ts';
import type { PackageFile, PackageModel } from '../../../../definitions/model/package-model.ts';
import { compilePackage, type CompiledPackage } from '../../../../definitions/package/package.ts';
import { newPackageSteps } from '../../../../definitions/package/report/proofs.ts';

export type Texts = Readonly<Record<string, string>>;

export const LABELS = "labels: { tenant: acme, module: shop, version: '1' }\n";
export const PAY = '{ call: pay, id: pay, input: { card: =card }, output: paid }';

export function channels(pay = ''): Texts {
  return {
    'channels.yaml': `channels:
  - { name: pay, transport: pull, ${pay} }
  - { name: near, transport: local }
  - { name: in, transport: http }`,
  };
}

export function flow(steps: string, variables = ''): Texts {
  return { 'flows/p.yaml': `variables: { card: { sensitive: true }, ${variables} }\nsteps: [${steps}]` };
}

/** The elements run one after the other if their ids are `a`, `b` and so on. */
export function bpmn(elements: string, variables = ''): Texts {
  const ids = ['start', ...[...elements.matchAll(/ id="(\w)"/g)].map(([, id]) => id)];
  const flows = ids
    .slice(1)
    .map((id, at) => `<sequenceFlow id="f${at}" sourceRef="${ids[at]}" targetRef="${id}"/>`);
  const dialect = elements.includes('zeebe:')
    ? 'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" q:dialect="camunda8"'
    : '';
  return {
    'bpmn/p.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0"
${dialect} targetNamespace="urn:t"><process id="p" isExecutable="true">
<extensionElements><q:variables><q:variable name="card" sensitive="true"/>${variables}</q:variables></extensionElements>
<startEvent id="start"/>${elements}${flows.join('')}</process></definitions>`,
  };
}

export function recordWrite(value: string, key = '=id'): string {
  return `<dataStoreReference id="uses" name="uses"><extensionElements><q:store key="${key}"/></extensionElements></dataStoreReference>
<serviceTask id="w"><dataOutputAssociation><targetRef>uses</targetRef><assignment><from>${value}</from><to>uses</to></assignment></dataOutputAssociation></serviceTask>`;
}

export function filesOf(...texts: readonly Texts[]): readonly PackageFile[] {
  const all: Texts = Object.assign({ 'package.yaml': LABELS, ...channels() }, ...texts);
  return Object.entries(all).map(([path, text]) => ({ path, content: Buffer.from(text) }));
}

/** Compiles the package as a stored one is compiled. */
export function modelOf(...texts: readonly Texts[]): PackageModel {
  const { model, findings } = compilePackage(filesOf(...texts));
  assert.ok(model !== null, findings.map(({ message }) => message).join('\n'));
  return model;
}

export function deploy(...texts: readonly Texts[]): CompiledPackage {
  return runAtOnce(newPackageSteps(filesOf(...texts), {}));
}

export function errorsOf({ findings }: CompiledPackage): readonly string[] {
  return findings
    .filter(({ severity }) => severity === 'error')
    .map(({ code, message }) => `${code} ${message}`);
}

export function resultSchema(schema: object): Texts {
  return { ...channels('schema: paid'), 'schemas/paid/default.json': JSON.stringify(schema) };
}
