/** Runs the calls of a registered stream through the workers' HTTP routes, so that both have the same checks and answers. */
import { InvariantError } from '../../../../base/invariant-error.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import type { LockedTask } from '../../../../channels/pull/dispatch/claim-plan.ts';
import type { PushTasks, Stream } from '../../../../channels/pull/streams/stream.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import { tasksFor, type TaskDeps } from '../../caller-tasks.ts';
import { LARGE_REQUEST_BYTES, mendText, parseRequestJson, requireJson } from '../../http/json-body.ts';
import { isJsonObject } from '../../http/parse-request.ts';
import type { Call } from '../../http/route.ts';
import type { Services } from '../../services.ts';
import type { ServedRoute } from '../rest-route.ts';
import { demandOf, type FetchBody } from '../tasks/fetch-route.ts';
import { frameInvalid, readJson, type Head } from './frames.ts';

export type StreamDeps = TaskDeps & Pick<Services, 'streams' | 'identity' | 'log'>;

/** The workers' routes, by the last segment of their paths. */
export type WorkerRoutes = ReadonlyMap<string, ServedRoute>;

export class StreamCalls {
  readonly #deps: StreamDeps;
  readonly #routes: WorkerRoutes;
  readonly #opening: Call;
  readonly #stream: Stream;
  readonly #workerId: string;

  /** @param opening the request that opened the stream */
  constructor(deps: StreamDeps, routes: WorkerRoutes, opening: Call, stream: Stream, workerId: string) {
    this.#deps = deps;
    this.#routes = routes;
    this.#opening = opening;
    this.#stream = stream;
    this.#workerId = workerId;
  }

  /** Runs a fetch for the stream. @param push sends a `tasks` frame; only a standing fetch has it */
  async fetch(bytes: Buffer, push: PushTasks | null, keepsValues: boolean): Promise<readonly LockedTask[]> {
    const { channels, slots, reservedSlots } = this.#stream.terms;
    const { limits } = this.#deps.tasks;
    const body = this.#parse(this.#route('fetch-and-lock'), readJson(bytes)) as FetchBody;
    const most = slots - reservedSlots;
    const demand = demandOf(
      { ...body, maxTasks: body.maxTasks ?? Math.min(most, limits.maxTasks.max) },
      limits,
    );
    const other = demand.channels.find((name) => !channels.includes(name));
    if (other !== undefined)
      throw frameInvalid(`the stream has not registered the channel ${quoteText(other)}`);
    if (demand.maxTasks > most)
      throw frameInvalid(`maxTasks is ${demand.maxTasks}, and the stream has ${most} slots for tasks`);
    return this.#stream.fetch({ keepsValues, ...demand }, push);
  }

  /** Resolves with the body of the answer. */
  async call({ call, taskId }: Extract<Head, { type: 'call' }>, bytes: Buffer): Promise<string> {
    const route = this.#route(call === 'decline' ? 'unlock' : call);
    const params = route.params.parse({ id: taskId }) as { readonly id: string };
    const json = call === 'failure' ? mendText(bytes) : bytes;
    const body = this.#parse(
      route,
      json.length < LARGE_REQUEST_BYTES ? readJson(json) : requireJson(await parseRequestJson(json)),
    ) as {
      readonly lockToken: string | null;
    };
    const { lockToken } = body;
    if (lockToken === null) throw frameInvalid('lockToken is required on a stream');
    const { caller, scope, headers, signal } = this.#opening;
    if (call === 'decline') {
      // The stream declines before the unlock, which would otherwise offer the task to this very stream.
      const proof = { taskId: params.id, workerId: this.#workerId, lockToken };
      this.#deps.streams.decline(
        this.#stream,
        (await tasksFor(this.#deps, this.#opening).readHeld(proof)).channel,
      );
    }
    const isOutcome = call !== 'extend-lock' && call !== 'progress';
    if (isOutcome) this.#stream.handled(lockToken);
    const readBody = (): Promise<Buffer> => Promise.resolve(bytes);
    const answer = await this.#deps.identity.audit.handle(
      route,
      { caller, scope, headers, signal, params, query: {}, body, readBody, releaseBody: () => {} },
      { path: route.path.replace('{id}', params.id), query: '' },
    );
    if (isOutcome) this.#stream.forget(lockToken);
    if (answer.body.kind !== 'json') throw new InvariantError(`${route.path} has not answered with JSON`);
    return toPlainJson(answer.body.value);
  }

  #route(name: string): ServedRoute {
    const route = this.#routes.get(name);
    if (route === undefined) throw new InvariantError(`there is no route for the call ${name}`);
    return route;
  }

  #parse(route: ServedRoute, value: unknown): unknown {
    const workerId = this.#workerId;
    if (!isJsonObject(value)) throw frameInvalid('the body must be a JSON object');
    const given: unknown = Reflect.get(value, 'workerId');
    if ((given ?? workerId) !== workerId)
      throw frameInvalid(`the stream is that of worker ${quoteText(workerId)}`);
    try {
      return route.body?.parse({ ...value, workerId });
    } catch (error) {
      tasksFor(this.#deps, this.#opening).refused(workerId, error);
      throw error;
    }
  }
}
