/** Plays a run on the pure core. Readers get the instance's view, its history and warnings, and its requests as their marks allow. */
import assert from 'node:assert/strict';
import { loadSettings } from '../../../../config/load.ts';
import { TurnBudget } from '../../../../definitions/feel.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { CallTargets } from '../../../../engine/commit/apply/call-targets.ts';
import { advance } from '../../../../engine/core/advance.ts';
import { STABLE_PART } from '../../../../engine/core/keys/public-key.ts';
import { addEntries, emptySummary } from '../../../../engine/core/migration/history-summary.ts';
import { maskedBody } from '../../../../engine/core/secrets/masking.ts';
import { NOT_BEGUN } from '../../../../engine/core/state/interrupted-call.ts';
import { buildRoutingTable, routeOf } from '../../../../engine/deployments/routing.ts';
import { planMessage, startsOf } from '../../../../engine/turns/message-targets.ts';
import { snapshotView } from '../../../../server/api/views/instance-view.ts';
import { accept } from '../../../support/accept.ts';
import { reloaded } from '../play-model.ts';
import { packageOf, type Plan } from './plan.ts';
import type { Run } from './run.ts';

const NOW_MS = Date.UTC(2030, 0, 7);
const { settings } = loadSettings({ env: {}, cwd: import.meta.dirname });
const messageOf = (payload, more = {}) => ({ payload, headers: {}, event: {}, messageType: null, ...more });

/** Returns a function that plays the plan's runs. */
export function corePlayer(plan: Plan): (run: Run) => void {
  const [declared, plain] = [true, false].map((isDeclared) => modelsOf(plan, isDeclared));
  return (run) => new CorePlay(run, run.isDeclared ? declared : plain).play();
}

/** The ids are fixed, so that the keys of requests can be compared. */
function modelsOf(plan: Plan, isDeclared: boolean) {
  const versions = plan.migratesAt === null ? ([1] as const) : ([1, 2] as const);
  return new Map(
    versions.map((version) => {
      const texts = packageOf(plan, { tenant: 't', version, isDeclared, apiUrl: 'https://bank.example' });
      const files = Object.entries(texts).map(([path, text]) => ({ path, content: Buffer.from(text) }));
      const { model, findings } = compilePackage(files);
      assert.ok(model, JSON.stringify([findings.filter(({ severity }) => severity === 'error'), plan.flows]));
      return [`v${version}`, { ...model, deploymentId: `v${version}` }];
    }),
  );
}

class CorePlay {
  readonly #run: Run;
  readonly #models;
  readonly #main = { processId: 'main', snapshot: null, history: [] };
  /** The sends and signals that nobody has taken yet. */
  readonly #queue = [];
  #deploymentId = 'v1';
  #hasIncident = false;

  constructor(run: Run, models) {
    this.#run = run;
    this.#models = models;
  }

  play(): void {
    const { plan, input, conduct, readings } = this.#run;
    this.#turn({ kind: 'start', startEventId: null, message: null, variables: input, replyTo: null });
    for (let count = 0; this.#main.snapshot.status === 'running'; count += 1) {
      if (this.#hasIncident) break;
      if (count === plan.migratesAt) {
        this.#turn({ kind: 'migrate', deploymentId: 'v2', elements: {}, accepted: accept });
        this.#deploymentId = 'v2';
      }
      const effect = this.#queue.shift();
      if (effect === undefined) this.#endWait();
      else if (effect.kind === 'signalThrown') this.#signal(effect);
      else if (effect.expectsAnswer) this.#answer(effect);
      else this.#deliver(effect.channel, messageOf(effect.body, { secrets: effect.secrets }));
    }
    const { status, ends, failure } = this.#main.snapshot;
    conduct.push({ status, ends, failedAt: failure?.elementId });
    // A key in a loop has a digest of the item, which only the holder of the engine's key can check.
    readings.splice(
      0,
      Infinity,
      ...JSON.parse(JSON.stringify(readings).replaceAll(new RegExp(`[~:]${STABLE_PART}`, 'g'), ':KEY')),
    );
  }

  #answer({ elementId, body, headers, channel, idempotencyKey: key, secrets }): void {
    const run = this.#run;
    const { text, code, result } = run.take({ elementId, body, note: headers['x-note'] });
    run.conduct.push(key);
    run.readings.push([
      `request of ${elementId}`,
      {
        body: secrets === undefined ? body : maskedBody(body, secrets),
        note: secrets?.headers ?? headers['x-note'],
        text: secrets?.texts ?? text,
      },
    ]);
    for (const part of [body, text]) run.expect(elementId, part);
    const { ending } = run.plan.calls.get(elementId);
    if (ending === 'failure')
      this.#turn({
        kind: 'callFailed',
        key,
        code: 'SUTRA.EXTERNAL_TASK.TERMINAL',
        message: text,
        isTerminal: true,
      });
    else if (ending.endsWith('error')) {
      const thrown = ending === 'named-error' ? 'DECLINED' : code;
      this.#turn({ kind: 'callError', key, code: thrown, message: text, variables: result });
    } else {
      const message = ending === 'repeat' ? messageOf(body, { isEcho: true, secrets }) : messageOf(result);
      this.#turn({ kind: 'message', channel, key, aliases: [], message });
    }
  }

  #signal({ name, payload, secrets }): void {
    if (name.endsWith('back')) return this.#turn({ kind: 'signal', name, payload, secrets });
    const nodes = [...this.#processOf(this.#deploymentId, name).nodes.values()];
    const startEventId = nodes.find(({ kind }) => kind === 'startEvent').id;
    const start = { kind: 'start', startEventId, trigger: 0, message: null, variables: {}, replyTo: null };
    this.#turn(
      { ...start, signal: payload, signalSecrets: secrets },
      { processId: name, snapshot: null, history: [] },
    );
  }

  #deliver(channel: string, message): void {
    const model = this.#models.get(this.#deploymentId);
    const routes = buildRoutingTable([{ id: model.deploymentId, state: 'active', model }]);
    const route = routeOf(routes, 't', 'shop', channel);
    const budget = new TurnBudget(NOW_MS, settings.feel);
    const [{ stimulus }] = planMessage(route, startsOf(route, message), message, budget, null).targets;
    this.#turn(
      stimulus,
      stimulus.kind === 'start' ? { processId: channel, snapshot: null, history: [] } : this.#main,
    );
  }

  #endWait(): void {
    const { elementId } = this.#main.history.findLast(({ event }) => event === 'entered');
    if (elementId.startsWith('back'))
      return this.#deliver(elementId, messageOf(this.#run.callback(), { requestId: elementId }));
    // The API decides what a person sees and whether the answer is marked, so this person types a constant.
    const { id: tokenId, partId } = this.#view(this.#main).tokens.find(
      (token) => token.elementId === elementId,
    );
    const variables = { [`${elementId}typed`]: 'fine', [`${elementId}sum`]: 'of all' };
    this.#turn({ kind: 'completeUserTask', tokenId, partId, variables });
  }

  #processOf = (deploymentId: string, id: string) => this.#models.get(deploymentId).processes.get(id);

  #view({ snapshot }) {
    return snapshotView(snapshot, this.#processOf);
  }

  #turn(stimulus, instance = this.#main): void {
    const deploymentId = instance.snapshot?.deploymentId ?? this.#deploymentId;
    const calls = new CallTargets(this.#models, [], settings.externalTask.maxRetries);
    const result = advance(this.#processOf(deploymentId, instance.processId), instance.snapshot, stimulus, {
      instanceId: '00000000-0000-7000-8000-000000000001',
      deploymentId,
      nowMs: NOW_MS,
      calls,
      channels: calls.channelsOf(deploymentId),
      history: () => addEntries(emptySummary(), instance.history),
      requestOf: () => NOT_BEGUN,
    });
    // Nothing catches this failure, so its task or delivery waits for an operator.
    if (result.code === 'SUTRA.CORE.CALL_NOT_RETRIED') return void (this.#hasIncident = true);
    assert.equal(result.kind, 'advanced', `${stimulus.kind}: ${JSON.stringify(result)}`.slice(0, 1_000));
    instance.snapshot = reloaded(result.snapshot);
    const run = this.#run;
    if (instance.snapshot.marks !== undefined) run.marked.add('the snapshot');
    for (const effect of result.effects) this.#take(effect, instance);
    const view = this.#view(instance);
    const { code, message } = instance.snapshot.failure ?? {};
    run.readings.push([`instance of ${instance.processId}`, view], ['failure', { code, message }]);
    if (instance === this.#main) run.variables = view.variables;
  }

  #take(effect, instance): void {
    const { conduct, readings, marked } = this.#run;
    const { kind } = effect;
    if (effect.secrets !== undefined) marked.add(kind);
    if (kind === 'history') instance.history.push(effect);
    if (['history', 'warning', 'userTaskDone'].includes(kind)) readings.push([kind, effect]);
    if (kind === 'send' || kind === 'signalThrown') this.#queue.push(effect);
    if (kind === 'reply') conduct.push(effect.body);
    if (kind !== 'aliasSet') return;
    conduct.push(effect.value);
    readings.push(['key', effect.isSecret ?? effect.value]);
  }
}
