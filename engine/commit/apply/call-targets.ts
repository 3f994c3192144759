/**
 * The processes and decisions that calls reach, as the turns of one batch find them: by the models that the batch has
 * loaded, and by the deployments that were live as it began.
 *
 * - A process that was found stays found for the rest of the batch, whatever is deployed meanwhile.
 * - Calls never leave their tenant.
 */
import type { Decision } from '../../../definitions/dmn/decisions.ts';
import type { CallBinding } from '../../../definitions/model/call-binding.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import {
  channelOfTask,
  type ChannelDefinition,
  type PackageModel,
} from '../../../definitions/model/package-model.ts';
import { transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import type { CalledKind } from '../../../definitions/package/calls.ts';
import type { RetryCeilings } from '../../../definitions/package/over-ceilings.ts';
import { inputViolation, schemaViolation } from '../../codec/contract-checks.ts';
import type { CallDirectory, ChannelDirectory } from '../../core/state/stimulus.ts';
import type { LiveDeployment } from '../../deployments/routing.ts';
import { moduleSecretsOf } from '../../deployments/secret-sources.ts';
import type { ServiceCatalog } from '../../deployments/service-catalog.ts';
import { tagOf } from '../../deployments/version-summary.ts';

type CallTarget = ReturnType<CallDirectory['resolve']>;

type Found = Pick<LiveDeployment, 'id' | 'model'>;

export class CallTargets implements CallDirectory {
  readonly #models: Map<string, PackageModel>;
  readonly #live: readonly LiveDeployment[];
  readonly #maxRetries: number;
  readonly #retryCeilings: RetryCeilings | null;
  readonly #services: Pick<ServiceCatalog, 'ofChannel'> | undefined;

  /** The map `models` belongs to the batch, and gets each model that a call finds. */
  constructor(
    models: Map<string, PackageModel>,
    live: readonly LiveDeployment[],
    maxRetries: number,
    retryCeilings: RetryCeilings | null = null,
    services?: Pick<ServiceCatalog, 'ofChannel'>,
  ) {
    this.#services = services;
    this.#retryCeilings = retryCeilings;
    this.#maxRetries = maxRetries;
    this.#models = models;
    this.#live = live;
  }

  resolve(processId: string, binding: CallBinding<string>, callerDeploymentId: string): CallTarget {
    const found = this.#find('process', processId, binding, callerDeploymentId);
    const process = found?.model.processes.get(processId);
    if (found === undefined || process === undefined) return null;
    this.#models.set(found.id, found.model);
    return { deploymentId: found.id, process };
  }

  resolveDecision(
    decisionId: string,
    binding: CallBinding<string>,
    callerDeploymentId: string,
  ): { readonly deploymentId: string; readonly decision: Decision } | null {
    const found = this.#find('decision', decisionId, binding, callerDeploymentId);
    const decision = found?.model.decisions.called(decisionId) ?? null;
    return found === undefined || decision === null ? null : { deploymentId: found.id, decision };
  }

  /** The caller's own module comes first. If only other modules match, and more than one does, nothing is found. */
  #find(kind: CalledKind, id: string, binding: CallBinding<string>, callerId: string): Found | undefined {
    const caller = this.#models.get(callerId);
    if (caller === undefined) return undefined;
    const own = tagOf(caller, kind, id) === null ? undefined : { id: callerId, model: caller };
    if (binding === 'caller' && own !== undefined) return own;
    const { tenant, module } = caller.identity;
    const having = this.#live.filter(
      ({ model }) => model.identity.tenant === tenant && tagOf(model, kind, id) !== null,
    );
    const active = having.filter(({ state }) => state === 'active');
    const latest = ofModule(active, module) ?? (active.length === 1 ? active[0] : undefined);
    if (typeof binding === 'string') return latest ?? own;
    const { value } = binding;
    if (binding.kind === 'deployment') return having.find((each) => each.id === value) ?? own ?? latest;
    const matching = having.filter(({ model, versionNumber }) =>
      binding.kind === 'version' ? versionNumber === Number(value) : tagOf(model, kind, id) === value,
    );
    // The live deployments are ordered by preference: active before draining, newer before older.
    return ofModule(matching, latest?.model.identity.module ?? module) ?? matching[0];
  }

  get(deploymentId: string, processId: string): ProcessDefinition | null {
    return this.#models.get(deploymentId)?.processes.get(processId) ?? null;
  }

  packageOf(deploymentId: string): PackageModel | undefined {
    return this.#models.get(deploymentId);
  }

  /** Returns the names of the secrets that a digest may cover for an instance of the deployment, with those of the flows that it calls. */
  secretNamesOf(deploymentId: string): ReadonlySet<string> {
    const model = this.#models.get(deploymentId);
    return model === undefined ? new Set() : moduleSecretsOf(this.#live, model).names(false);
  }

  channelsOf(deploymentId: string): ChannelDirectory | undefined {
    const model = this.#models.get(deploymentId);
    if (model === undefined) return undefined;
    const { channels } = model;
    return {
      has: (name) => isSendable(channels.get(name)),
      definitionOf: (name) => channelOfTask(model, name),
      pausedServiceOf: (name) => this.#pausedServiceOf(model, name),
      ackModeOf: (name) => channels.get(name)?.ackMode,
      taskPriorityOf: (name) => channels.get(name)?.task?.priority ?? null,
      fairnessKeyOf: (name) => channelOfTask(model, name)?.task?.fairnessKey ?? null,
      outgoingOf: (name) =>
        transportKindOf(channels.get(name))?.hasWorkers ? undefined : channels.get(name),
      inputViolation: (name, body) => inputViolation(model, name, body),
      schemaViolation: (schemaName, value) => schemaViolation(model, schemaName, value),
      acceptsJobs: (name) => acceptsJobs(channels.get(name)),
      maxRetries: this.#maxRetries,
      retryCeilings: this.#retryCeilings,
    };
  }

  #pausedServiceOf(model: PackageModel, channelName: string): string | null {
    const channel = channelOfTask(model, channelName);
    const service = channel && this.#services?.ofChannel(model, channel);
    return service === undefined || service.pausedAt === null ? null : service.name;
  }
}

function ofModule(deployments: readonly LiveDeployment[], module: string): LiveDeployment | undefined {
  return deployments.find(({ model }) => model.identity.module === module);
}

/** A computed channel name must meet the same rule that a deployment checks for names that are written out. */
function isSendable(channel: ChannelDefinition | undefined): boolean {
  return channel !== undefined && channel.direction !== 'inbound';
}

/** This remembers whether a process has a call activity, so that its instances may have called other deployments. */
const callers = new WeakMap<ProcessDefinition, boolean>();

export function mayCall(process: ProcessDefinition): boolean {
  let answer = callers.get(process);
  if (answer === undefined) {
    answer = [...process.nodes.values()].some((node) => node.kind === 'callActivity');
    callers.set(process, answer);
  }
  return answer;
}

function acceptsJobs(channel: ChannelDefinition | undefined): boolean {
  return (
    channel === undefined || (transportKindOf(channel)?.hasWorkers === true && channel.direction === 'both')
  );
}
