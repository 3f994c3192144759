/**
 * Runs an ended instance, the original, again as a new one, its copy. See "Running again" in docs/reference/operate.md.
 *
 * R1 An original has at most one copy. The commit that starts the copy names it in the original's row.
 * R2 A repeated request is answered from that row before anything else is checked, so no deployment changes its answer.
 * R3 A dry run makes the same checks as the start.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { effectText, RERUN_NOTES, type RerunEffect } from '../../../base/operate/rerun-words.ts';
import { isInScope, type Scope } from '../../ports/scope.ts';
import { markFirstRerun, readRerunFacts } from '../../store/instances/reruns.ts';
import { readInstance, type InstanceRow } from '../../store/queries/instances.ts';
import { busyError } from '../../turns/turn-answers.ts';
import { turnFor, type SubmitTurn, type TurnAnswer } from '../../turns/turn.ts';
import { commandCause, type Actor } from '../command-cause.ts';
import { isConfirmed, unknownLink } from './causes.ts';
import { checkFirstTurn } from './checks.ts';
import { notFound, readOriginal, type RerunOptions } from './original.ts';
import { planRerun, versionIn, type RerunPlan, type RerunRequest } from './plan.ts';

export interface RerunAnswer {
  readonly instanceId: string;
  readonly rerunAs: string | null;
  readonly duplicate: boolean;
  readonly status?: string | undefined;
  readonly deploymentId?: string;
  readonly version?: string;
  readonly effects?: readonly (RerunEffect & { readonly message: string })[];
  readonly notes?: readonly string[];
  readonly warnings?: readonly string[];
}

export class Reruns {
  readonly #submit: SubmitTurn;
  readonly #options: RerunOptions;

  constructor(submit: SubmitTurn, options: RerunOptions) {
    this.#submit = submit;
    this.#options = options;
  }

  /** Call this first, because another replica may just have deployed the repair, and an instance gets only one copy. */
  catchUp(): Promise<void> {
    return this.#options.deployments.sync();
  }

  /** Marks each tenant that a filter covers, because a copy in one may start an instance in another that a repetition would match. */
  async markTenants(scope: Scope): Promise<void> {
    const { database, deployments } = this.#options;
    const covered = deployments.live().filter(({ model }) => isInScope(scope, model.identity));
    const idByTenant = new Map(covered.map(({ id, model }) => [model.identity.tenant, id]));
    if (idByTenant.size > 1) for (const id of idByTenant.values()) await markFirstRerun(database, id);
  }

  preview(id: string, request: RerunRequest): Promise<RerunAnswer> {
    return this.#unlessCopied(id, request, async (row) => (await this.#try(row, request)).preview);
  }

  /** With an operation, the commit also settles its item. It throws SUTRA.INTAKE.INSTANCE_BUSY if that is not pending. */
  run(id: string, request: RerunRequest, actor: Actor, operationId?: string): Promise<RerunAnswer> {
    return this.#unlessCopied(id, request, async (row) => {
      const { plan, preview } = await this.#try(row, request);
      const { target, start } = plan;
      await this.#mark(row, target.deploymentId, request);
      const { reason, from: rerunFrom = null } = request;
      const command = { command: 'rerun', reason, rerunOf: id, rerunFrom, startId: start?.nodeId ?? null };
      const item = {
        kind: 'item',
        instanceId: id,
        mayStayFailed: true,
        warnings: preview.warnings ?? [],
      } as const;
      const answer = await this.#submit({
        ...turnFor(target, operationId === undefined ? null : { ...item, operationId }),
        shardKey: id,
        dedup: { tenant: row.tenant, module: row.module, channel: '/rerun', dedupKey: id },
        cause: commandCause({ ...command, ...(operationId && { operationId }) }, actor),
      });
      if (answer.kind !== 'applied') throw refusalOf(id, answer);
      return { ...preview, rerunAs: target.instanceId, status: answer.instances[0]?.status };
    });
  }

  /** The mark is older than anything that the copy starts. Of several unconfirmed reruns at once, at most one has the only mark. */
  async #mark(row: InstanceRow, deploymentId: string, { includeUntil = null }: RerunRequest): Promise<void> {
    const { database } = this.#options;
    const marked = await markFirstRerun(database, deploymentId);
    if (row.rerunOf !== null || isConfirmed(row.createdAt, includeUntil)) return;
    const { markCount } = await readRerunFacts(database, row.tenant, row.createdAt);
    if (marked.length === 0 || markCount > 1)
      throw unknownLink('another rerun of the tenant has just begun', row.createdAt);
  }

  async #unlessCopied(
    id: string,
    request: RerunRequest,
    act: (row: InstanceRow) => Promise<RerunAnswer>,
  ): Promise<RerunAnswer> {
    const row = await this.#read(id);
    if (row.endedAt === null)
      throw new EngineError('SUTRA.RERUN.NOT_ENDED', `instance ${id} is ${row.status}, and has not ended`);
    return (
      earlierAnswer(row, request) ??
      act(row).catch(async (error: unknown) => {
        // Another request may have started the copy meanwhile, and so have taken its keys.
        const earlier = earlierAnswer(await this.#read(id), request);
        if (earlier === null) throw error;
        return earlier;
      })
    );
  }

  async #read(id: string): Promise<InstanceRow> {
    const row = await readInstance(this.#options.database, id);
    if (row === null) throw notFound(id);
    return row;
  }

  async #try(row: InstanceRow, request: RerunRequest): Promise<{ plan: RerunPlan; preview: RerunAnswer }> {
    const { deployments } = this.#options;
    const { id, tenant, module, processId } = row;
    deployments.holds.refuseActive(tenant, module);
    const live = deployments.live().filter(({ model }) => model.identity.tenant === tenant);
    const found = live.find(
      ({ state, model }) =>
        state === 'active' && model.identity.module === module && model.processes.has(processId),
    );
    const active = versionIn(found?.model, processId);
    if (active === undefined)
      throw new EngineError(
        'SUTRA.PROCESS.NOT_FOUND',
        `No active deployment of module ${module} has a process ${processId}.`,
      );
    const original = await readOriginal(this.#options, row);
    const plan = planRerun(original, active, live, request);
    const dry = await this.#submit({ ...turnFor(plan.target), shardKey: id, isDry: true });
    if (dry.kind !== 'previewed') throw refusalOf(id, dry);
    const aliases = plan.start?.event.kind === 'message' ? plan.start.event.aliases : [];
    const preview = {
      instanceId: id,
      rerunAs: null,
      duplicate: false,
      status: dry.turn.after.status,
      deploymentId: active.model.deploymentId,
      version: active.model.identity.version,
      effects: plan.effects.map((effect) => ({ ...effect, message: effectText(effect) })),
      notes: RERUN_NOTES,
      warnings: [...plan.warnings, ...checkFirstTurn(original, aliases, dry.turn)],
    };
    return { plan, preview };
  }
}

function earlierAnswer({ id, rerunAs, rerunFrom }: InstanceRow, { from }: RerunRequest): RerunAnswer | null {
  if (rerunAs === null) return null;
  if (rerunFrom === (from ?? null)) return { instanceId: id, rerunAs, duplicate: true };
  const message = `instance ${id} was already run again as ${rerunAs}, from ${rerunFrom ?? 'its start'}; to do the work a third time, run that copy again with includeCopies (--include-copies)`;
  throw new EngineError('SUTRA.RERUN.ALREADY_COPIED', message, { attributes: { rerunAs, rerunFrom } });
}

function refusalOf(id: string, answer: TurnAnswer): EngineError {
  return answer.kind === 'refused' ? answer.error : busyError(id);
}
