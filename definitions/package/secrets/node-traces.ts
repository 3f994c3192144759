/** The rules by which one node passes secrets on: to variables, records, requests, signals, errors and called processes. */
import { quoteText } from '../../../base/quote-text.ts';
import { calledIdsOf } from '../../checks/lint/called-processes.ts';
import { fieldsNamedIn } from '../../dmn/written-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import { askedAt, destinationOf, sendsOf } from '../../model/channel-uses.ts';
import type { StoreReference } from '../../model/data-store.ts';
import {
  isActivity,
  messageTriggersOf,
  type CallActivity,
  type FlowNode,
  type HeaderDefinition,
  type ParamDefinition,
  type ProcessDefinition,
  type ServiceTask,
  type SourceDefinition,
} from '../../model/model.ts';
import { ANSWER } from '../../model/original-body.ts';
import { channelOfTask, type ChannelDefinition, type PackageModel } from '../../model/package-model.ts';
import { REDACTED } from '../../model/package-secrets.ts';
import { isDeclaredIn } from '../../model/variables/declarations.ts';
import { mentionsOf, readsAnyField, variablesReadBy } from '../../model/variables/mentions.ts';
import {
  expressionsIn,
  originOf,
  outputMappingsOf,
  readsAndWrites,
  type Origin,
} from '../../model/variables/reads-and-writes.ts';
import { local } from '../../notations/channels/transports.ts';
import type { Derivation, ProcessVariables } from './derivation.ts';
import { entryTraces, mayBeContext, tracesOf, unseenFields, type TraceReader } from './expression-traces.ts';
import {
  answerTo,
  atMost,
  flat,
  inField,
  LIKELY,
  POSSIBLE,
  showing,
  through,
  traceOf,
  under,
  VISIBLE,
  type Traces,
} from './traces.ts';

export type TracedPackage = Pick<PackageModel, 'processes' | 'channels'>;

/** This stands for a channel or signal whose name is computed. */
const ANY_NAME = '*';

/** Returns the node if it sends a request to a worker or a service. */
export function asCall(node: FlowNode): ServiceTask | null {
  if (!('implementation' in node)) return null;
  return node.implementation.kind === 'channel' || node.implementation.kind === 'registered' ? node : null;
}

export function sendsAllVariables({ params, hasNoInput }: ServiceTask): boolean {
  return params.length === 0 && hasNoInput !== true;
}

export class NodeTraces {
  readonly process: ProcessDefinition;
  readonly node: FlowNode;
  readonly variables: ProcessVariables;
  readonly #derivation: Derivation;
  readonly #model: TracedPackage;

  constructor(derivation: Derivation, model: TracedPackage, process: ProcessDefinition, node: FlowNode) {
    this.process = process;
    this.node = node;
    this.variables = derivation.variablesOf(process);
    this.#derivation = derivation;
    this.#model = model;
  }

  apply(): void {
    const { node, variables } = this;
    for (const { path, origin, stage } of readsAndWrites(node).writes)
      variables.write(path, this.#ofOrigin(origin, stage === 'output' ? this.#outputReader() : variables));
    for (const mapping of [...(isActivity(node) ? node.data.inputs : []), ...outputMappingsOf(node)])
      if (mapping.to.kind === 'store')
        this.#store(mapping.to.store, this.#ofOrigin(originOf(mapping), this.#outputReader()));
    for (const send of sendsOf(node))
      this.#derivation.add(`channel:${destinationOf(send) ?? ANY_NAME}`, this.ofBody(send.body));
    for (const { source } of messageTriggersOf(node))
      for (const name of ['validation', ...(this.process.messageVariables ?? [])])
        variables.write([name], atMost(POSSIBLE, flat(this.#ofMessage(source))));
    if ('results' in node) this.#throwResults();
    if (node.kind === 'callActivity') this.#startProcesses(node);
    const call = asCall(node);
    if (call !== null) this.#request(call);
    this.#derivation.add(this.#errorsAt(node.parentId), this.#derivation.read(this.#errorsAt(node.id)));
  }

  /** Without an expression, a body is all variables. */
  ofBody(body: CompiledExpression | null): Traces {
    return body === null ? this.variables.readAll() : tracesOf(body.tree, this.variables);
  }

  ofInput(call: ServiceTask): Traces {
    return sendsAllVariables(call) ? this.variables.readAll() : ofParams(call.params, this.variables);
  }

  ofHeaders(headers: readonly HeaderDefinition[]): Traces {
    return headers.flatMap(({ name, value }) => under([name], flat(this.ofBody(value))));
  }

  /** Returns the traces of all that comes back from a call. */
  ofReport(call: ServiceTask): Traces {
    const sendsAll = sendsAllVariables(call);
    // Of all variables, only the declared ones are taken to exist when the call begins.
    const input = this.ofInput(call).flatMap((trace) =>
      sendsAll && !this.#isDeclaredSecret(trace.at[0]) ? atMost(LIKELY, [trace]) : trace,
    );
    const headers = expressionsIn([call.headers, call.job?.code]).flatMap((each) => this.ofBody(each));
    const mayHoldMore = sendsAll || call.params.some(({ expression }) => mayBeContext(expression.tree));
    const unseen = mayHoldMore ? unseenFields(this.variables, POSSIBLE) : [];
    return answerTo([...input, ...headers, ...unseen], `the call ${quoteText(call.id)}`);
  }

  channelOf({ implementation }: ServiceTask): ChannelDefinition | undefined {
    if (implementation.kind === 'channel') return channelOfTask(this.#model, implementation.channel);
    return implementation.kind === 'registered'
      ? this.#model.channels.get(`registered:${implementation.name}`)
      : undefined;
  }

  #isDeclaredSecret(name = ''): boolean {
    const isPerRun = this.process.variables.get(name)?.isPerRun === true;
    return isDeclaredIn(this.process, name) && !isPerRun && this.variables.names.has(name);
  }

  #ofOrigin(origin: Origin, reader: TraceReader): Traces {
    switch (origin.kind) {
      case 'mapping':
      case 'script':
      case 'item':
        return tracesOf(origin.expression.tree, reader);
      case 'collected':
        if (origin.loop.outputElement !== undefined) return this.ofBody(origin.loop.outputElement);
        return origin.variable === null ? [] : reader.read(origin.variable);
      case 'message':
        return this.#ofMessage(origin.source);
      case 'signal':
        return this.#arriving('signal', origin.name, true);
      case 'store':
        return this.#ofRecord(origin.store);
      case 'answer':
        return this.#ofAnswer(origin.task);
      case 'decision':
        return this.#ofDecision(origin);
      case 'template':
        return this.#ofTemplate(origin.template);
      case 'called':
        return this.#ofCalled(origin.call, origin.expression);
      case 'person':
        return this.#ofAnything();
      case 'error-report':
        return this.#derivation.read(`reports:${this.process.id}`);
      case 'string':
        return origin.caught === undefined ? [] : this.#ofCaught(origin.caught);
      default:
        return [];
    }
  }

  /** The output mappings of a node read its message or answer under further names. */
  #outputReader(): TraceReader {
    const { node, variables } = this;
    const call = asCall(node);
    const ofMessages = messageTriggersOf(node).flatMap(({ source }) => this.#ofMessage(source));
    const arrived = call === null ? ofMessages : this.#ofAnswer(call);
    const own = (name: string): Traces => {
      if (name === ANSWER || name === 'payload') return arrived;
      if (name === 'header' || name === 'event') return atMost(LIKELY, flat(arrived));
      return call?.dropsAnswer === true ? atMost(POSSIBLE, inField(arrived, name)) : [];
    };
    return { names: variables.names, read: (name) => [...variables.read(name), ...own(name)] };
  }

  #ofAnswer(call: ServiceTask): Traces {
    const { responseSource } = call;
    const channel = responseSource ? this.#model.channels.get(responseSource.channel) : this.channelOf(call);
    const shown = (channel?.shows ?? []).map((path) => path.split('.'));
    return [...showing(this.ofReport(call), shown), ...ofRedactors(responseSource)];
  }

  #ofMessage(source: SourceDefinition): Traces {
    const call = asCall(this.node);
    if (call !== null) return atMost(POSSIBLE, this.#ofAnswer(call));
    const isLocal = this.#model.channels.get(source.channel)?.transport === local.name;
    return [...this.#arriving('channel', source.channel, isLocal), ...ofRedactors(source)];
  }

  /** Whatever reaches an instance after its start may be a callback that repeats a secret. */
  #arriving(kind: 'channel' | 'signal', name: string, isOwn: boolean): Traces {
    const isStart = this.node.kind === 'startEvent' && this.node.parentId === this.process.id;
    const sent = atMost(isOwn ? VISIBLE : POSSIBLE, this.#derivation.read(`${kind}:${name}`));
    return [
      ...through(`the ${kind} ${quoteText(name)}`, sent),
      ...atMost(POSSIBLE, this.#derivation.read(`${kind}:${ANY_NAME}`)),
      ...(isStart ? [] : this.#ofAnything()),
    ];
  }

  /** Returns the traces of a value from somebody who may know any of the variables. */
  #ofAnything(): Traces {
    const known = [...unseenFields(this.variables, POSSIBLE), ...this.variables.readAll()];
    return atMost(POSSIBLE, answerTo(known, quoteText(this.node.id)));
  }

  #store({ store, field }: StoreReference, traces: Traces): void {
    const stored = field === null ? traces : entryTraces(field, traces, this.variables);
    this.#derivation.add(`store:${store}`, through(`the store ${quoteText(store)}`, stored));
  }

  #ofRecord({ store, field }: StoreReference): Traces {
    const record = this.#derivation.read(`store:${store}`);
    if (field === null) return record;
    return this.variables.names.has(field) ? [traceOf(field, VISIBLE)] : inField(record, field);
  }

  /** A template or decision reads the node's parameters, and else the variables. */
  #readInputs(names: readonly string[]): Traces {
    const params = 'implementation' in this.node ? this.node.params : [];
    return names.flatMap((name) => {
      const param = params.findLast((each) => each.name === name);
      return param === undefined ? this.variables.read(name) : this.ofBody(param.expression);
    });
  }

  #ofFields(keys: Iterable<string>): Traces {
    return [...keys].filter((key) => this.variables.names.has(key)).map((key) => traceOf(key, VISIBLE));
  }

  #ofDecision({ decision, call }: Extract<Origin, { readonly kind: 'decision' }>): Traces {
    return flat([
      ...this.#readInputs(decision?.inputs.map(({ name }) => name) ?? []),
      ...this.#ofFields(decision === null ? [] : fieldsNamedIn(decision)),
      // A decision of another deployment may read any variable.
      ...(call === undefined ? unseenFields(this.variables, POSSIBLE) : this.#ofAnything()),
    ]);
  }

  #ofTemplate(template: CompiledExpression): Traces {
    return flat([
      ...this.#readInputs(variablesReadBy(template)),
      ...this.#ofFields(mentionsOf(template)),
      ...(readsAnyField(template) ? unseenFields(this.variables, LIKELY) : []),
    ]);
  }

  #request(call: ServiceTask): void {
    const report = this.ofReport(call);
    // A worker may send variables along with an error.
    this.#derivation.add(`reports:${this.process.id}`, atMost(POSSIBLE, report));
    if (this.channelOf(call)?.isOpen !== true) this.#derivation.add(this.#errorsAt(call.id), report);
    const channel = askedAt(call);
    if (channel !== null && this.#model.channels.get(channel)?.transport === local.name)
      this.#derivation.add(`channel:${channel}`, this.ofInput(call));
  }

  /** Names the holder of the errors that may leave an activity, or the process itself. */
  #errorsAt(id: string, process = this.process): string {
    return JSON.stringify(['errors', process.id, id]);
  }

  #ofCaught(part: 'code' | 'message'): Traces {
    const { node, process } = this;
    const scopeId =
      node.kind === 'boundaryEvent' ? node.attachedToId : process.nodes.get(node.parentId)?.parentId;
    const errors = this.#derivation.read(this.#errorsAt(scopeId ?? process.id));
    // A code that the model names is no secret.
    return part === 'code' ? atMost(POSSIBLE, errors) : errors;
  }

  #throwResults(): void {
    const { node } = this;
    for (const result of node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent'
      ? node.results
      : []) {
      if (result.kind === 'error' || result.kind === 'escalation') {
        const texts = expressionsIn([result.message, result.computedCode]).flatMap((each) =>
          this.ofBody(each),
        );
        this.#derivation.add(this.#errorsAt(node.id), flat(texts));
      } else if (result.kind === 'signal') {
        this.#derivation.add(`signal:${result.computedName === undefined ? result.name : ANY_NAME}`, [
          ...(result.body === null ? [] : this.ofBody(result.body)),
          ...(result.hasAllVariables === true ? this.variables.readAll() : []),
        ]);
      }
    }
  }

  /** Lists the processes of the package that may be called. What passes to or from one that an expression names is in doubt. */
  #calleesOf(call: CallActivity): readonly (readonly [ProcessDefinition, (traces: Traces) => Traces])[] {
    const { processes } = this.#model;
    if (call.called.kind === 'expression')
      return [...processes.values()].map((process) => [process, (traces) => atMost(POSSIBLE, traces)]);
    const named = calledIdsOf(call).flatMap((id) => processes.get(id) ?? []);
    return named.map((process) => [process, (traces) => traces]);
  }

  #startProcesses(call: CallActivity): void {
    const givesAll = call.params === null || call.paramsUnderAll !== undefined;
    const given = [
      ...ofParams(call.params ?? [], this.variables),
      ...(givesAll ? this.variables.readAll() : []),
    ];
    for (const [callee, passed] of this.#calleesOf(call)) {
      this.#derivation.variablesOf(callee).write([], passed(given));
      this.#derivation.add(
        this.#errorsAt(call.id),
        passed(this.#derivation.read(this.#errorsAt(callee.id, callee))),
      );
      this.#derivation.add(`reports:${this.process.id}`, this.#derivation.read(`reports:${callee.id}`));
    }
  }

  #ofCalled(call: CallActivity, expression: CompiledExpression | null): Traces {
    const callees = this.#calleesOf(call);
    const returned = callees.flatMap(([callee, passed]) => {
      const variables = this.#derivation.variablesOf(callee);
      if (expression !== null) return passed(tracesOf(expression.tree, variables));
      return passed(callee.result === undefined ? variables.readAll() : ofParams(callee.result, variables));
    });
    const isOwn = call.binding === 'caller' && callees.length === calledIdsOf(call).length;
    return isOwn ? returned : [...returned, ...this.#ofAnything()];
  }
}

export function ofParams(params: readonly ParamDefinition[], reader: TraceReader): Traces {
  return params.flatMap(({ name, expression }) =>
    entryTraces(name, tracesOf(expression.tree, reader), reader),
  );
}

/** Only the message tells which places a redactor hides. */
function ofRedactors(source: SourceDefinition | null): Traces {
  return (source?.rules?.redactors.length ?? 0) > 0 ? [traceOf(REDACTED, POSSIBLE)] : [];
}
