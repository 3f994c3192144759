/** Small files as the modelers of other engines write them. */
import assert from 'node:assert/strict';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import {
  compileBpmn,
  type BpmnOptions,
  type BpmnResult,
} from '../../../definitions/package/compile/compile-bpmn.ts';
import { withSecrets } from '../../../definitions/package/secrets/with-secrets.ts';
import { Instance } from '../../engine/core/instance.ts';
import { fileOf } from '../notations/bpmn/marked-file.ts';
import { nodeOf } from '../notations/bpmn/model-of.ts';
import { testDecisions } from '../notations/bpmn/test-decisions.ts';

/** All namespaces that are known, and none of ours. */
export function vendorFile(inside: string, roots = ''): string {
  return `<?xml version="1.0" encoding="UTF-8"?>
<bpmn:definitions xmlns:bpmn="http://www.omg.org/spec/BPMN/20100524/MODEL"
  xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" xmlns:camunda="http://camunda.org/schema/1.0/bpmn"
  xmlns:flowable="http://flowable.org/bpmn" targetNamespace="urn:test">
${roots}
<bpmn:process id="p" isExecutable="true">
  <bpmn:startEvent id="s"/>
  <bpmn:sequenceFlow id="f" sourceRef="s" targetRef="n"/>
${inside}
</bpmn:process>
</bpmn:definitions>`;
}

/** As `vendorFile`, without a namespace of Camunda 7. */
export function zeebeFile(inside: string, roots = ''): string {
  return vendorFile(inside, roots).replace(/\s*xmlns:(?:camunda|flowable)="[^"]*"/g, '');
}

/** A task or event `n` with attributes and extensions. */
export function node(kind: string, attributes: string, extensions = '', inside = ''): string {
  const extended = extensions === '' ? '' : `<bpmn:extensionElements>${extensions}</bpmn:extensionElements>`;
  return `<bpmn:${kind} id="n" ${attributes}>${extended}${inside}</bpmn:${kind}>`;
}

export function compileVendor(text: string, options: BpmnOptions = {}): BpmnResult {
  return compileBpmn(fileOf(text), { decisions: testDecisions, ...options });
}

/** The one process, without findings but for warnings of the given codes. */
export function vendorProcess(
  text: string,
  options: BpmnOptions = {},
  warnings: readonly string[] = [],
): ProcessDefinition {
  const { processes, findings } = compileVendor(text, options);
  assert.deepEqual(
    findings.map(({ code }) => code),
    warnings,
    JSON.stringify(findings, null, 1),
  );
  const [process] = processes;
  assert.ok(process !== undefined && processes.length === 1);
  return process;
}

/** The node `n` is a call of the channel, for which the file channelRequests and of which it finds nothing to say. */
export function assertCalls(text: string, channel: string): void {
  const { channelRequests, findings, processes } = compileVendor(text);
  assert.deepEqual(findings, []);
  assert.deepEqual(
    channelRequests.map(({ name, use }) => [name, use]),
    [[channel, 'work']],
  );
  const [process] = processes;
  assert.ok(process !== undefined);
  assert.deepEqual(nodeOf(process, 'n', 'serviceTask').implementation, { kind: 'channel', channel });
}

/** An element with an id of its own. */
export function element(kind: string, id: string, attributes = '', extensions = '', inside = ''): string {
  return node(kind, attributes, extensions, inside).replace('id="n"', `id="${id}"`);
}

/** Sequence flows along the ids. */
export function chain(...ids: readonly string[]): string {
  const flows = ids.slice(1).map((id, index) => {
    const source = ids[index] ?? '';
    return `<bpmn:sequenceFlow id="${source}-${id}" sourceRef="${source}" targetRef="${id}"/>`;
  });
  return flows.join('');
}

/** An instance of the file's first process, not yet started, that can call the others. */
export function instanceOf(text: string, options: BpmnOptions = {}): Instance {
  const { processes: compiled, findings } = compileVendor(text, options);
  const processes = [
    ...withSecrets({
      processes: new Map(compiled.map((each) => [each.id, each])),
      channels: new Map(),
    }).values(),
  ];
  const [process] = processes;
  assert.ok(process !== undefined, JSON.stringify(findings, null, 1));
  return new Instance(process, { callable: processes });
}

/** The file has one error, at the text `at`, and the message names `word`. */
export function assertRefused(text: string, at: string, word: RegExp): void {
  const errors = compileVendor(text).findings.filter(({ severity }) => severity === 'error');
  assert.equal(errors.length, 1, JSON.stringify(errors, null, 1));
  const [{ message, place } = { message: '', place: {} }] = errors;
  assert.match(message, word);
  const found = text.split('\n')[(place.line ?? 0) - 1]?.slice((place.column ?? 0) - 1);
  assert.equal(found?.slice(0, at.length), at);
}
