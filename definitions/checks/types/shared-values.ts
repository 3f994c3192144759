/** Finds the expressions by which the processes of a package give values to signals and to data stores. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../feel.ts';
import { isActivity, type DataMapping, type FlowNode, type ProcessDefinition } from '../../model/model.ts';

export interface SharedValue {
  readonly process: ProcessDefinition;
  readonly node: FlowNode;
  /** The expression is null if no single one gives the value. */
  readonly expression: CompiledExpression | null;
  /** The value goes into this field of a record. If the field is null, the value is the whole record or payload. */
  readonly field: string | null;
}

export function mappingsOf(node: FlowNode): readonly DataMapping[] {
  if (isActivity(node)) return [...node.data.inputs, ...node.data.outputs];
  return 'outputs' in node ? node.outputs : [];
}

export class SharedValues {
  readonly bySignal = new Map<string, SharedValue[]>();
  readonly byStore = new Map<string, SharedValue[]>();

  constructor(processes: Iterable<ProcessDefinition>) {
    for (const process of processes) {
      for (const node of process.nodes.values()) {
        this.#addSignals(process, node);
        this.#addRecords(process, node);
      }
    }
  }

  #addSignals(process: ProcessDefinition, node: FlowNode): void {
    if (node.kind !== 'endEvent' && node.kind !== 'intermediateThrowEvent') return;
    for (const result of node.results) {
      if (result.kind !== 'signal') continue;
      const expression = result.hasAllVariables === true ? null : result.body;
      getOrAdd(this.bySignal, result.name, () => []).push({ process, node, expression, field: null });
    }
  }

  #addRecords(process: ProcessDefinition, node: FlowNode): void {
    for (const { from, to } of mappingsOf(node)) {
      if (to.kind !== 'store') continue;
      const expression = from.kind === 'expression' ? from.expression : null;
      getOrAdd(this.byStore, to.store.store, () => []).push({
        process,
        node,
        expression,
        field: to.store.field,
      });
    }
  }
}
