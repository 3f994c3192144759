/** Lists the steps of a package that send on each channel, undo steps included, and those that wait for its messages. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { destinationOf, messageWaitsOf, sendsOf } from '../../model/channel-uses.ts';
import { messageTriggersOf, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import type { Site } from '../../model/variables/write-graph.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';
import type { SchemaObject } from '../expressions/schema-types.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';
import { schemaOfExpression, schemaOfParams, schemaOfType } from './sent-values.ts';

export interface Request {
  /** This is null for a job. */
  readonly processId: string | null;
  readonly nodeId?: string;
  readonly isAnswered: boolean;
  /** This is null unless the step spells out its fields. */
  readonly fieldNames: readonly string[] | null;
  /** Describes the body. It follows types through the process, so it is called only for a channel that has changed. */
  readonly schema: () => SchemaObject;
}

export interface Wait {
  readonly processId: string;
  readonly nodeId: string;
  /** This is null if the step takes several types. */
  readonly messageType: string | null;
}

export class ChannelSteps {
  /** The steps that compute their channel are listed under null. */
  readonly #requests = new Map<string | null, Request[]>();
  readonly #waits = new Map<string, Wait[]>();
  readonly #typesOf: (process: ProcessDefinition) => VariableTypes;

  constructor(model: PackageModel) {
    this.#typesOf = VariableTypes.ofPackage(new PackageFacts(model));
    for (const process of model.processes.values()) {
      const starts = new Set(messageWaitsOf(process).flatMap(({ node, isStart }) => (isStart ? node : [])));
      for (const node of process.nodes.values()) {
        this.#addRequests(process, node);
        if (!starts.has(node)) this.#addWaits(process, node, model);
      }
    }
  }

  requestsOn(channel: string): readonly Request[] {
    return [channel, null].flatMap((key) => this.#requests.get(key) ?? []);
  }

  waitsOn(channel: string): readonly Wait[] {
    return this.#waits.get(channel) ?? [];
  }

  #addRequests(process: ProcessDefinition, node: FlowNode): void {
    const add = (channel: string | null, request: Omit<Request, 'processId'>): void => {
      getOrAdd(this.#requests, channel, () => []).push({
        processId: process.id,
        nodeId: node.id,
        ...request,
      });
    };
    const types = (): VariableTypes => this.#typesOf(process);
    const site = (): Site => types().graph.beginOf(node);
    const allVariables = (): SchemaObject => schemaOfType(types().allAt(site()).type);
    if ('implementation' in node && node.implementation.kind === 'channel') {
      const { readsAll } = readsAndWrites(node);
      add((node.job?.type ?? null) === null ? node.implementation.channel : null, {
        isAnswered: true,
        fieldNames: readsAll ? null : node.params.map(({ name }) => name),
        schema: readsAll ? allVariables : () => schemaOfParams(node.params, types(), site()),
      });
    }
    for (const send of sendsOf(node)) {
      const { body } = send;
      const schema = body === null ? allVariables : () => schemaOfExpression(body, types(), site());
      add(destinationOf(send), {
        isAnswered: false,
        fieldNames: body?.tree.kind === 'context' ? body.tree.entries.map(({ key }) => key.name) : null,
        // The task of a template sends the rendered text, of which nothing is known.
        schema: 'implementation' in node ? () => ({}) : schema,
      });
    }
  }

  #addWaits({ id }: ProcessDefinition, node: FlowNode, { channels }: PackageModel): void {
    for (const { source } of messageTriggersOf(node)) {
      // A worker's answer is compared with its request.
      if ('implementation' in node && transportKindOf(channels.get(source.channel))?.hasWorkers === true)
        continue;
      const messageType = source.messageType.kind === 'exact' ? source.messageType.value : null;
      getOrAdd(this.#waits, source.channel, () => []).push({ processId: id, nodeId: node.id, messageType });
    }
  }
}
