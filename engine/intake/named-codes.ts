/** Tells the error codes that an author or the engine has chosen. They quote no secret, even if they resemble one. */
import type { FlowNode } from '../../definitions/model/model.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';

const ENGINE_CODE = /^SUTRA(?:\.[A-Z_]+){2}$/;

export function isNamedCode(code: string, models: readonly (PackageModel | null)[]): boolean {
  const processes = models.flatMap((model) => [...(model?.processes.values() ?? [])]);
  return (
    ENGINE_CODE.test(code) ||
    processes.some(({ nodes }) => [...nodes.values()].some((node) => codesOf(node).includes(code)))
  );
}

function codesOf(node: FlowNode): readonly (string | null)[] {
  const events = [
    ...('triggers' in node ? node.triggers : []),
    ...(node.kind === 'endEvent' ? node.results : []),
  ];
  return [
    ...events.map((event) => (event.kind === 'error' ? event.errorCode : null)),
    ...('retry' in node ? (node.retry?.nonRetryableCodes ?? []) : []),
  ];
}
