/** Maps the elements of the old model to those of the new model, for the instance's process and the processes that it calls. */
import { parseStepName } from '../../../base/operate/step-names.ts';
import type { FlowNode, ProcessDefinition } from '../../../definitions/model/model.ts';
import { namedCallees } from '../compensation/called-versions.ts';
import { graphOf, type Graph } from '../state/graph.ts';
import type { ProcessReference } from '../state/interrupted-call.ts';
import type { LiveScope } from '../state/live-state.ts';
import { heldRecords } from '../state/long-lists.ts';
import type { CompensationRecord, Snapshot } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { Stimulus } from '../state/stimulus.ts';
import { mappedId } from './element-map.ts';
import type { MigrationReasons } from './reasons.ts';

type Elements = Extract<Stimulus, { readonly kind: 'migrate' }>['elements'];

/** The old and the new version of one process in a migration. */
export class ProcessPair {
  readonly from: Graph;
  readonly to: Graph;
  readonly #elements: Elements;

  constructor(from: ProcessDefinition, to: ProcessDefinition, elements: Elements) {
    this.from = graphOf(from);
    this.to = graphOf(to);
    this.#elements = elements;
  }

  /** Returns the id that a flow node, or the process itself, would have in the new model. */
  nodeId(id: string): string {
    const other = this.#mapped(id);
    return other !== undefined && this.hasNodes(id, other) ? other : id;
  }

  /** Returns the new model's node for an id of the old model, or undefined if there is none. */
  node(id: string): FlowNode | undefined {
    return this.to.process.nodes.get(this.nodeId(id));
  }

  /** Returns null if the new model does not have the sequence flow. */
  flowId(id: string): string | null {
    const other = this.#mapped(id);
    const flowId = other !== undefined && this.hasFlows(id, other) ? other : id;
    return this.to.process.flows.has(flowId) ? flowId : null;
  }

  #mapped(id: string): string | undefined {
    return mappedId(this.#elements, this.from.process.id, id);
  }

  hasNodes(id: string, other: string): boolean {
    return this.from.process.nodes.has(id) && this.to.process.nodes.has(other);
  }

  hasFlows(id: string, other: string): boolean {
    return this.from.process.flows.has(id) && this.to.process.flows.has(other);
  }
}

/** The old and new versions of all processes that a migration covers, by process id. */
export class ProcessPairs {
  /** This deployment has the new model. */
  readonly deploymentId: string;
  readonly #fromDeploymentId: string;
  readonly #elements: Elements;
  readonly #pairs = new Map<string, ProcessPair>();

  /** Pairs the running processes and those that call activities name, so that `elements` may map the elements of both. */
  constructor(step: Step, deploymentId: string, elements: Elements) {
    const { calls, deploymentId: fromDeploymentId } = step.context;
    this.deploymentId = deploymentId;
    this.#fromDeploymentId = fromDeploymentId;
    this.#elements = elements;
    const old = [...step.scopes.values()].filter((scope) => this.isOfOld(scope));
    const pending = old.map(({ graph }) => graph.process);
    for (const { deploymentId: ownId, processId } of endedFlowsOf(step.before)) {
      const ended = ownId === fromDeploymentId ? calls?.get(ownId, processId) : null;
      if (ended) pending.push(ended);
    }
    const seen = new Set<string>();
    for (let from = pending.pop(); from !== undefined; from = pending.pop()) {
      if (seen.has(from.id)) continue;
      seen.add(from.id);
      const to = calls?.get(deploymentId, from.id) ?? null;
      if (to !== null) this.#pairs.set(from.id, new ProcessPair(from, to, elements));
      for (const id of calledIds(from)) {
        const called = calls?.get(fromDeploymentId, id) ?? null;
        if (called !== null) pending.push(called);
      }
    }
  }

  get all(): readonly ProcessPair[] {
    return [...this.#pairs.values()];
  }

  /** Whether a process of the old deployment runs in the scope. */
  isOfOld({ deploymentId }: LiveScope | ProcessReference): boolean {
    return deploymentId === this.#fromDeploymentId;
  }

  /** Returns the old and new versions of the scope's process, or null if it is not migrated or the new deployment lacks it. */
  of(scope: LiveScope): ProcessPair | null {
    return this.isOfOld(scope) ? (this.#pairs.get(scope.graph.process.id) ?? null) : null;
  }

  /** Does the same as `of`, for a called flow whose scope has gone. */
  ofEnded(flow: ProcessReference): ProcessPair | null {
    return this.isOfOld(flow) ? (this.#pairs.get(flow.processId) ?? null) : null;
  }

  migratedReference(flow: ProcessReference): ProcessReference {
    return this.isOfOld(flow) ? { ...flow, deploymentId: this.deploymentId } : flow;
  }

  /** Checks that each entry of the operator's element mapping names existing elements in at least one migrated process. */
  checkEntries(reasons: MigrationReasons): void {
    const pairs = this.all;
    for (const [key, other] of Object.entries(this.#elements)) {
      const id = parseStepName(key).elementId;
      const known = pairs.filter(
        ({ from: { process } }) =>
          [id, `${process.id}/${id}`].includes(key) && (process.nodes.has(id) || process.flows.has(id)),
      );
      if (known.length === 0) {
        reasons.add(id, null, `${key} is mapped to ${other}, and the old model has no element ${key}`);
      } else if (!known.some((pair) => pair.hasNodes(id, other) || pair.hasFlows(id, other))) {
        const sort = known.some(({ from }) => from.process.nodes.has(id)) ? 'flow node' : 'sequence flow';
        reasons.add(id, null, `${key} is mapped to ${other}, and the new model has no ${sort} ${other}`);
      }
    }
  }
}

/** Lists the called flows to which compensation records and interrupted calls refer. */
export function endedFlowsOf(snapshot: Snapshot): readonly ProcessReference[] {
  const { parts = [], interruptedCalls = [] } = snapshot;
  const flowsIn = ({ called, records = [] }: CompensationRecord): readonly ProcessReference[] => [
    ...(called ? [called] : []),
    ...records.flatMap(flowsIn),
  ];
  return [
    ...[snapshot, ...parts].flatMap(heldRecords).flatMap(flowsIn),
    ...interruptedCalls.flatMap(({ called, callers = [] }) =>
      called ? [called, ...callers.map(({ process }) => process)] : [],
    ),
  ];
}

/** Lists the ids of the processes that a process calls. Ids that an expression computes are unknown and left out. */
function calledIds({ nodes }: ProcessDefinition): readonly string[] {
  return [...nodes.values()].flatMap((node) =>
    node.kind === 'callActivity' ? (namedCallees(node) ?? []) : [],
  );
}
