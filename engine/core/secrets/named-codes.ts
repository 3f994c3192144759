/** Tells the error codes that an author or the engine has chosen. They quote no secret, even if they resemble one. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { FlowNode } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';

const ENGINE_CODE = /^SUTRA(?:\.[A-Z_]+){2,3}$/;

export function isNamedCode(code: string, models: readonly (PackageModel | null)[]): boolean {
  return ENGINE_CODE.test(code) || models.some((model) => model !== null && codesNamedIn(model).has(code));
}

const codesOfModels = new WeakMap<PackageModel, ReadonlySet<string | null>>();

export function codesNamedIn(model: PackageModel): ReadonlySet<string | null> {
  return getOrAdd(codesOfModels, model, () => {
    const nodes = [...model.processes.values()].flatMap((process) => [...process.nodes.values()]);
    const ofContracts = [...model.channels.values()].flatMap(({ task }) => task?.errors ?? []);
    return new Set([...nodes.flatMap(codesOf), ...ofContracts]);
  });
}

function codesOf(node: FlowNode): readonly (string | null)[] {
  const events = [
    ...('triggers' in node ? node.triggers : []),
    ...(node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent' ? node.results : []),
  ];
  return [
    ...events.map((event) => (event.kind === 'error' ? event.errorCode : null)),
    ...events.map((event) => (event.kind === 'escalation' ? event.escalationCode : null)),
    ...('throws' in node ? node.throws.map(({ errorCode }) => errorCode) : []),
    ...('retry' in node ? (node.retry?.nonRetryableCodes ?? []) : []),
  ];
}
