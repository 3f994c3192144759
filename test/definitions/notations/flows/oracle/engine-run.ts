/** Runs a flow on the compiler and the core, and shows the outside what `Program` shows it. */
import { Document, isSeq, visit } from 'yaml';
import { bpmnToFlows, flowToBpmn } from '../../../../../definitions/package/compile/convert.ts';
import { compilePackage } from '../../../../../definitions/package/package.ts';
import { lintFiles } from '../../../../../definitions/package/report/lint.ts';
import { firingOf } from '../../../../engine/core/firing.ts';
import {
  DEPLOYMENT_ID,
  directory,
  inbound,
  INSTANCE_ID,
  START_MS,
} from '../../../../engine/core/instance.ts';
import { checkInvariants, contentsOf } from '../../../../engine/core/invariants.ts';
import { takeTurn } from '../../../../engine/core/stored-instance.ts';
import { accept } from '../../../../support/accept.ts';
import { decisionModel, inputData, literal } from '../../../../support/decisions.ts';
import { ValueRows, withTinySizes } from '../../../../support/tiny-storage.ts';
import { allIn, callLabel } from './steps.ts';

const fileOf = (path, text) => ({ path, content: new TextEncoder().encode(text) });

/** Writes each step without steps inside it on one line. */
export function textOf(flow) {
  const document = new Document(flow, { aliasDuplicateObjects: false });
  visit(document, {
    Map: (_, map) => {
      map.flow = !map.items.some(({ value }) => isSeq(value) || value.has?.('any'));
    },
  });
  return document.toString({ lineWidth: 0 });
}

/** Returns the file of the process `p`, and one for each flow with inputs that it holds. */
function modelsOf(flow, notation) {
  const main = structuredClone(flow);
  const flows = new Map([['p', main]]);
  for (const step of allIn(main.steps).filter(({ signature }) => signature !== undefined)) {
    flows.set(step.flow, { ...step.signature, steps: step.steps });
    delete step.signature;
    delete step.steps;
  }
  return [...flows].map(([id, each]) => notations[notation](textOf(each), id));
}

function packageOf(models, text) {
  const channels = [
    '{ name: orders, transport: http }',
    '{ name: work, transport: pull }',
    '{ name: out, transport: pull }',
    ...[...new Set(text.match(/inbox\d+/g))].map((name) => `{ name: ${name}, transport: http }`),
  ];
  const rule = decisionModel(inputData('given') + literal('Rule', '{a: given}', { inputs: ['given'] }));
  const inner = 'call: work, id: inner, input: { at: =at, given: =given }, output: got';
  const undo = '{ call: work, id: sureBack, input: { at: =at, given: =got } }';
  return [
    ...models,
    fileOf('package.yaml', "labels: { tenant: t, module: m, version: '1' }"),
    fileOf('channels.yaml', `channels: [${channels.join(', ')}]`),
    ...(text.includes('Rule') ? [fileOf('rules/rule.dmn', rule)] : []),
    ...(text.includes('text.txt.hbs') ? [fileOf('templates/text.txt.hbs', 'text')] : []),
    ...(text.includes('called') ? [fileOf('flows/called.yaml', `steps: [{ ${inner} }]`)] : []),
    ...(text.includes('saga')
      ? [fileOf('flows/saga.yaml', `steps: [{ ${inner}, compensate: [${undo}] }]`)]
      : []),
  ];
}

/** Turns the text of a flow into the file that runs: itself, the BPMN that `convert` writes, or the flow read back from that. */
export const notations = {
  flow: (text, id = 'p') => fileOf(`flows/${id}.yaml`, text),
  bpmn: (text, id = 'p') => {
    const { text: xml, findings } = flowToBpmn(notations.flow(text, id));
    if (xml === null) throw new Error(`convert refuses the flow: ${JSON.stringify(findings)}`);
    return fileOf(`bpmn/${id}.bpmn`, xml);
  },
  'flow again': (text, id) => {
    const { flows, findings } = bpmnToFlows(notations.bpmn(text, id));
    if (flows.length === 0) throw new Error(`convert refuses its own BPMN: ${JSON.stringify(findings)}`);
    return notations.flow(flows[0].text, id);
  },
};

export function compile(flow, notation = 'flow') {
  const text = textOf(flow);
  return compilePackage(packageOf(modelsOf(flow, notation), text));
}

export function filesOf(flow) {
  const text = textOf(flow);
  return packageOf(modelsOf(flow, 'flow'), text);
}

export function lint(flow) {
  return lintFiles(filesOf(flow)).filter(({ place }) => /^flows\/(?:p\.|of-)/.test(place.file));
}

export class EngineRun {
  /** The warnings of the last migration. */
  warnings = [];
  #models = new Map();
  #model;
  #world;
  #stored = null;
  #rows = new ValueRows();
  #deploymentId = DEPLOYMENT_ID;
  /** The label of each call by its idempotency key. */
  #calls = new Map();

  constructor(model, world) {
    this.#model = model;
    this.#world = world;
  }

  get end() {
    const { status } = this.#stored.live;
    if (status === 'running') return null;
    return status === 'failed' ? 'failed' : 'ended';
  }

  get failure() {
    return this.#stored.live.failure;
  }

  get open() {
    return this.#waits().map(({ label }) => label);
  }

  /** A message goes to the oldest wait of its channel, so the others cannot be answered yet. */
  get answerable() {
    const isFirst = ({ channel }, index, all) =>
      channel === undefined || all.findIndex((other) => other.channel === channel) === index;
    return this.#waits()
      .filter(isFirst)
      .map(({ label }) => label);
  }

  turn(label, answer) {
    const stimulus =
      label === null
        ? {
            kind: 'start',
            startEventId: 'begin',
            message: inbound(this.#world.payload),
            variables: {},
            replyTo: null,
          }
        : this.#waits()
            .find((wait) => wait.label === label)
            .stimulusOf(answer);
    return this.#keep(this.#attempt(stimulus), label);
  }

  /** Returns false if the migration is refused. */
  migrate(model) {
    const deploymentId = `after-${this.#deploymentId}`;
    this.#models.set(this.#deploymentId, this.#model).set(deploymentId, model);
    const target = { [deploymentId]: [...model.processes.values()] };
    const turn = this.#attempt(
      { kind: 'migrate', deploymentId, elements: {}, accepted: accept },
      this.#stored,
      target,
    );
    if (turn.outcome.kind === 'refused') return false;
    [this.#model, this.#deploymentId] = [model, deploymentId];
    this.#keep(turn, 'the migration');
    // A warning about a pending task excuses no harm to the data.
    this.warnings = turn.outcome.effects.flatMap(({ event, detail }) =>
      event === 'migrationWarning' && !detail.message.startsWith('the pending ') ? detail.message : [],
    );
    return true;
  }

  /** Lets an open call fail its instance, and retries that. Returns false, and changes nothing, if the flow would catch the error. */
  failAndRetry(label) {
    const { stimulusOf } = this.#waits().find((wait) => wait.label === label);
    const error = stimulusOf({ error: 'UNFORESEEN', variables: {} });
    const { stored } = this.#attempt(error);
    if (stored.live.failure?.elementId !== label.split(' ')[1]) return false;
    this.#keep(this.#attempt({ kind: 'retry' }, stored), 'the retry');
    return true;
  }

  #attempt(stimulus, stored = this.#stored, others = {}) {
    const context = {
      instanceId: INSTANCE_ID,
      deploymentId: this.#deploymentId,
      nowMs: START_MS,
      calls: directory({ ...others, [this.#deploymentId]: [...this.#model.processes.values()] }),
      requestOf: (key) => {
        const isTaken = this.#calls.has(key) && this.#world.isTaken(this.#calls.get(key));
        return { busyUntilMs: isTaken ? START_MS + 30_000 : null, isInDoubt: false };
      },
    };
    context.calls.packageOf = (id) => this.#models.get(id);
    return withTinySizes(() => takeTurn(this.#model.processes.get('p'), stored, 'needed', stimulus, context));
  }

  /** Returns what the turn has sent. */
  #keep({ outcome, stored }, label) {
    if (outcome.kind === 'refused') throw new Error(`${label} is refused: ${outcome.message}`);
    this.#stored = stored;
    this.#rows.store(stored.live);
    checkInvariants(stored.load());
    return outcome.effects.flatMap(({ kind, elementId, body, payload, expectsAnswer, idempotencyKey }) => {
      if (expectsAnswer) this.#calls.set(idempotencyKey, callLabel(elementId, body));
      if (expectsAnswer || !['send', 'reply', 'signalThrown'].includes(kind)) return [];
      return `${elementId} ${JSON.stringify(body ?? payload ?? null)}`;
    });
  }

  #waits() {
    if (this.end !== null) return [];
    const snapshot = this.#stored.load();
    const { waits, tokens, scopes } = contentsOf(snapshot);
    const itemsAt = (scopeId) => {
      const scope = scopes.find(({ id }) => id === scopeId);
      if (scope === undefined) return {};
      const own = Object.entries(scope.variables).filter(([name]) => name.startsWith('item'));
      return { ...itemsAt(scope.parentId), ...Object.fromEntries(own) };
    };
    const report =
      ({ idempotencyKey: key, channel }) =>
      ({ result, error, variables }) =>
        error === undefined
          ? { kind: 'message', channel, key, aliases: [], message: inbound(result) }
          : { kind: 'callError', key, code: error, message: null, variables };
    const late = (snapshot.interruptedCalls ?? [])
      .filter(({ state }) => state === 'awaited')
      .map((call) => ({ label: `late ${this.#calls.get(call.idempotencyKey)}`, stimulusOf: report(call) }));
    const open = waits
      .filter(({ kind }) => kind !== 'hold')
      .toSorted((one, other) => one.id - other.id)
      .map((wait) => {
        const { kind, elementId, tokenId, channel } = wait;
        if (kind === 'call') return { label: this.#calls.get(wait.idempotencyKey), stimulusOf: report(wait) };
        const items = Object.values(itemsAt(tokens.find(({ id }) => id === tokenId)?.scopeId));
        const place = `${elementId} ${JSON.stringify(items)}`;
        if (kind === 'timer') return { label: `timer ${place}`, stimulusOf: () => firingOf(waits, wait.id) };
        const stimulusOf = ({ result }) =>
          kind === 'message'
            ? { kind, channel, key: null, aliases: [], isAddressed: true, message: inbound(result) }
            : { kind: 'completeUserTask', tokenId, variables: { [`${elementId}Note`]: result } };
        return { label: `${kind === 'message' ? kind : 'person'} ${place}`, channel, stimulusOf };
      });
    return [...open, ...late];
  }
}
