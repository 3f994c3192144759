/** Holds the facts about a package from which the types of its variables follow, and bounds the work of following them. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { checkExpression } from '../../feel/check/check-expression.ts';
import { anyType, type StaticType } from '../../feel/check/static-type.ts';
import type { CallActivity, ProcessDefinition, ServiceTask } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { WriteGraph } from '../../model/variables/write-graph.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';
import { PayloadTypes } from '../expressions/payload-types.ts';
import { SharedValues } from './shared-values.ts';

export type TypedParts = Pick<PackageModel, 'channels' | 'schemas' | 'forms' | 'processes'>;

/** One unit is one visit of a point. A flow of 500 steps that each read the start message takes a quarter of this. */
const MAX_WORK = 4_000_000;
/** Nothing is known of a value that is computed through more expressions, which keeps the stack and the types shallow. */
export const MAX_DEPTH = 40;

/** The checks of one lint share the facts that cost no budget. */
const ofLints = new WeakMap<TypedParts, PackageFacts>();

export class PackageFacts {
  readonly parts: TypedParts;
  readonly payloads: PayloadTypes;
  readonly shared: SharedValues;
  /** This many look-ups are running inside each other. */
  depth = 0;
  #work = 0;
  #onExhausted: (() => void) | undefined;
  readonly #missed = new Set<string>();
  readonly #graphs = new Map<ProcessDefinition, WriteGraph>();
  readonly #calls = new Map<ProcessDefinition | undefined, (readonly [ProcessDefinition, CallActivity])[]>();

  /**
   * Returns facts with a budget of their own, so that one check never silences another.
   * @param sought completes "lint may miss". A check that reports a spent budget itself leaves it out.
   */
  static forCheck(parts: TypedParts, sought?: string): PackageFacts {
    const common = getOrAdd(ofLints, parts, () => new PackageFacts(parts));
    const facts = new PackageFacts(parts, common);
    if (sought !== undefined) facts.#onExhausted = () => common.#missed.add(sought);
    return facts;
  }

  /** Forgets what the checks have shared, and returns what those with a spent budget have sought. */
  static endLint(parts: TypedParts): readonly string[] {
    const common = ofLints.get(parts);
    ofLints.delete(parts);
    return common === undefined ? [] : [...common.#missed];
  }

  constructor(parts: TypedParts, common?: PackageFacts) {
    this.parts = parts;
    this.payloads = common?.payloads ?? new PayloadTypes(parts, 'full');
    this.shared = common?.shared ?? new SharedValues(parts.processes.values());
    if (common !== undefined) {
      this.#graphs = common.#graphs;
      this.#calls = common.#calls;
      return;
    }
    for (const process of parts.processes.values()) {
      for (const node of process.nodes.values()) {
        if (node.kind === 'callActivity')
          getOrAdd(this.#calls, this.calledBy(node), () => []).push([process, node]);
      }
    }
  }

  get isExhausted(): boolean {
    return this.#work > MAX_WORK;
  }

  spend(units: number): void {
    this.#work += units;
    if (this.isExhausted) this.#onExhausted?.();
  }

  graphOf(process: ProcessDefinition): WriteGraph {
    return getOrAdd(this.#graphs, process, () => new WriteGraph(process));
  }

  /** Returns the called process if it is a fixed one of this package. */
  calledBy({ called, binding }: CallActivity): ProcessDefinition | undefined {
    return called.kind === 'process' && typeof binding === 'string'
      ? this.parts.processes.get(called.processId)
      : undefined;
  }

  callsOf(process: ProcessDefinition): readonly (readonly [ProcessDefinition, CallActivity])[] {
    return this.#calls.get(process) ?? [];
  }

  /** A pull channel checks a request against its `task: input`, and a local one against its own schema. */
  typeOfRequest(name: string): StaticType {
    const channel = this.parts.channels.get(name);
    const kind = transportKindOf(channel);
    if (kind?.hasWorkers === true) return this.payloads.ofInput(name);
    const isJson = (channel?.codec ?? 'json') === 'json' && (channel?.folder?.xsd ?? null) === null;
    return kind?.isRemote === false && isJson && channel?.routesIssues !== true
      ? this.payloads.of(name, null)
      : anyType;
  }

  typeOfAnswer({ implementation, responseSource, job }: ServiceTask): StaticType {
    if (responseSource !== null) return this.payloads.ofSource(responseSource);
    if (
      implementation.kind !== 'channel' ||
      (job !== undefined && (job.type !== null || job.code !== undefined))
    )
      return anyType;
    const channel = this.parts.channels.get(implementation.channel);
    const kind = transportKindOf(channel);
    // The schema of a local channel describes the request.
    if (kind === undefined || !(kind.hasWorkers || kind.isRemote)) return anyType;
    const body = this.payloads.of(implementation.channel, null);
    const result = channel?.connector?.result ?? null;
    if (result === null || body.kind === 'any') return body;
    return checkExpression(result.tree, { names: new Map([['body', body]]), unknownNames: 'nothing' }).type;
  }
}
