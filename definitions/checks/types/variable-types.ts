/**
 * Follows types through a process: a variable has the types of the writes that can reach the place where it is read.
 *
 * A type from a schema, a form or a decision outlasts a step that may write any variable. Other types do not, because an author
 * often sets a first value that a worker replaces. In Camunda's models no type does, because their workers commonly return whole
 * variables. A value that depends on itself, as in a loop or a recursive call, is unknown while it is worked out.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../feel.ts';
import { checkExpression } from '../../feel/check/check-expression.ts';
import {
  anyType,
  elementOf,
  listOf,
  mayBe,
  simple,
  unionOf,
  type StaticType,
} from '../../feel/check/static-type.ts';
import type {
  CallActivity,
  MultiInstanceLoop,
  ParamDefinition,
  ProcessDefinition,
} from '../../model/model.ts';
import { takesAnyVariables } from '../../model/variables/reads-and-writes.ts';
import {
  reachedFrom,
  type PlacedWrite,
  type Site,
  type WriteGraph,
} from '../../model/variables/write-graph.ts';
import { typeOfDecision } from './decision-types.ts';
import { fieldsOfTask, typeOfSubmission, type Fields } from './form-types.ts';
import { declared, derived, unknown, unset, withField, type Field, type Known } from './known.ts';
import { MAX_DEPTH, type PackageFacts } from './package-facts.ts';
import type { SharedValue } from './shared-values.ts';

/** A variable is `missing` if nothing can have set it, and `unlisted` if only a step that may write any variable can. */
export type Variable = Known | 'missing' | 'unlisted';

type TypesOf = (process: ProcessDefinition) => VariableTypes;

interface Caller {
  readonly types: VariableTypes;
  readonly call: CallActivity;
}

/** No variable has this name, so looking it up tells whether variables of any name can be there. */
const NO_NAME = '';

export class VariableTypes {
  readonly facts: PackageFacts;
  readonly graph: WriteGraph;
  readonly #typesOf: TypesOf;
  readonly #callers: () => readonly Caller[];
  readonly #startsWithAny: boolean;
  readonly #isOfCamunda: boolean;
  /** These names are being looked up in the callers. The set ends the recursion of a process that calls itself. */
  readonly #asking = new Set<string>();
  readonly #fields = new Map<PlacedWrite, Fields>();
  readonly #called = new Map<CallActivity, VariableTypes>();
  readonly #setOnlyByName = new Map<string, boolean>();
  readonly #stack: readonly ProcessDefinition[];

  /** Returns the types of each process, however it was started. */
  static ofPackage(facts: PackageFacts): TypesOf {
    const all = new Map<ProcessDefinition, VariableTypes>();
    const callersOf = (process: ProcessDefinition): Caller[] =>
      facts.callsOf(process).map(([caller, call]) => ({ types: typesOf(caller), call }));
    const typesOf = (process: ProcessDefinition): VariableTypes =>
      getOrAdd(
        all,
        process,
        () => new VariableTypes({ facts, typesOf }, process, () => callersOf(process), []),
      );
    return typesOf;
  }

  /** @param outer the calling processes, if these are the types within one particular call */
  private constructor(
    { facts, typesOf }: { readonly facts: PackageFacts; readonly typesOf: TypesOf },
    process: ProcessDefinition,
    callers: () => readonly Caller[],
    outer: readonly ProcessDefinition[],
  ) {
    this.facts = facts;
    this.graph = facts.graphOf(process);
    this.#typesOf = typesOf;
    this.#callers = callers;
    this.#stack = [...outer, process];
    this.#isOfCamunda = process.isCamunda7 === true || process.rules.mapsAllOrNothing;
    this.#startsWithAny = this.#isOfCamunda || (outer.length === 0 && takesAnyVariables(process));
  }

  get end(): Site {
    const { id } = this.graph.process;
    return { points: [this.graph.at(id).worked], scopeId: id };
  }

  /** Returns the types inside the called process, or null if that process is not known or calls itself. */
  inside(call: CallActivity): VariableTypes | null {
    const process = this.facts.calledBy(call);
    if (process === undefined || this.#stack.includes(process)) return null;
    return getOrAdd(
      this.#called,
      call,
      () =>
        new VariableTypes(
          { facts: this.facts, typesOf: this.#typesOf },
          process,
          () => [{ types: this, call }],
          this.#stack,
        ),
    );
  }

  lookUp(name: string, site: Site): Variable {
    return this.#bounded<Variable>(unknown, () => this.#lookUp(name, site));
  }

  /** Lists the type of each value but null that can reach the site. Unlike their union, these still tell which fields are required. */
  alternativesOf(name: string, site: Site): readonly StaticType[] {
    if (this.facts.isExhausted) return [];
    const { writes, reachesStart } = this.#writesReaching(name, site, this.graph.scopesAround(site.scopeId));
    const given = (reachesStart ? this.#given(name) : []).filter((value) => typeof value !== 'string');
    const written = [...writes]
      .flatMap((write) => this.fieldsOf(write).fields)
      .flatMap(({ path, value }) => (path.length === 1 && path[0] === name ? value : []));
    return [...new Set([...given, ...written].map(({ type }) => type))].filter(({ kind }) => kind !== 'null');
  }

  /**
   * Tells whether the variable has only the values of the steps that are known to set it. That is not so if a step may set any
   * variable, or if the start may give a value that the process reads. The variables of a worker's error do not count.
   */
  isSetOnlyByName(name: string): boolean {
    return getOrAdd(this.#setOnlyByName, name, () => {
      const { graph } = this;
      const merges = (graph.writesByName.get(undefined) ?? []).flatMap(({ write }) => write ?? []);
      const isOpen = merges.some(
        (write) => write.origin.kind !== 'error-report' && this.fieldsOf(write).isOpen,
      );
      if (isOpen || this.#isOfCamunda || this.facts.isExhausted) return false;
      const isGivenAt = (site: Site): boolean =>
        this.#writesReaching(name, site, graph.scopesAround(site.scopeId)).reachesStart;
      return !this.#startsWithAny || !graph.sitesReading(name).some(isGivenAt);
    });
  }

  /** Tells whether variables that the model does not name can be there. */
  isOpenAt(site: Site): boolean {
    return this.lookUp(NO_NAME, site) !== 'missing';
  }

  /** @param assumed the types that some variables are taken to have */
  evaluate(
    { tree, dialect, names, text }: CompiledExpression,
    site: Site,
    assumed?: ReadonlyMap<string, Known>,
  ): Known {
    this.facts.spend(text.length);
    const read = new Map(
      names.map((name) => [name, assumed?.get(name) ?? orUnknown(this.lookUp(name, site))]),
    );
    const types = new Map([...read].map(([name, { type }]) => [name, type]));
    const value = derived(checkExpression(tree, { names: types, unknownNames: 'nothing', dialect }).type, [
      ...read.values(),
    ]);
    return value.depth < MAX_DEPTH ? { ...value, depth: value.depth + 1 } : unknown;
  }

  /** Tells whether each step that names the variable gives it a number, provided that it had one before, as `total * 2` does. */
  staysNumber(name: string): boolean {
    const assumed = new Map([[name, derived(simple('number'), [])]]);
    const writes = (this.graph.writesByName.get(name) ?? []).flatMap(({ write }) => write ?? []);
    const givesNumber = ({ path, origin, site }: PlacedWrite): boolean =>
      path.length === 1 &&
      (origin.kind === 'mapping' || origin.kind === 'script') &&
      this.evaluate(origin.expression, site, assumed).type.kind === 'number';
    return writes.length > 0 && writes.every(givesNumber);
  }

  /** Lists the variables that the model names, whether or not they can be there at a given site. */
  names(): ReadonlySet<string> {
    const { writesByName, process } = this.graph;
    const names = new Set([
      ...process.variables.keys(),
      ...[...writesByName.keys()].flatMap((name) => name ?? []),
    ]);
    for (const { write } of writesByName.get(undefined) ?? []) {
      for (const { path } of write === null ? [] : this.fieldsOf(write).fields) names.add(path[0] ?? NO_NAME);
    }
    for (const { call } of this.#callers()) for (const { name } of call.params ?? []) names.add(name);
    this.facts.spend(names.size);
    return names;
  }

  /** Returns all variables at the site as one context. */
  allAt(site: Site): Known {
    const { fields, isOpen } = this.#variablesAt(site);
    const entries = new Map(fields.map(({ path: [name = ''], value }) => [name, value.type]));
    const inherits = this.#callers().some(({ call }) => passesAll(call));
    const others = isOpen || inherits ? 'possible' : 'impossible';
    return derived(
      { kind: 'context', entries, others, required: [] },
      fields.map(({ value }) => value),
    );
  }

  /** Returns the `result` of the process, or null if it has none. */
  result(): Known | null {
    const { result } = this.graph.process;
    return result === undefined ? null : { ...this.contextOf(result, this.end), isDeclared: true };
  }

  /** Returns the context that has exactly these entries. */
  contextOf(params: readonly ParamDefinition[], site: Site): Known {
    const values = new Map(params.map(({ name, expression }) => [name, this.evaluate(expression, site)]));
    const entries = new Map([...values].map(([name, { type }]) => [name, type]));
    return derived({ kind: 'context', entries, others: 'impossible' }, [...values.values()]);
  }

  /** Returns the fields that the write sets. Each path begins with the name of a variable. */
  fieldsOf(write: PlacedWrite): Fields {
    const known = this.#fields.get(write);
    if (known !== undefined) return known;
    const { path } = write;
    const pending = path.length === 0 ? anyFields : { fields: [{ path, value: unknown }], isOpen: false };
    this.#fields.set(write, pending);
    const fields = this.#bounded(pending, () =>
      path.length === 0
        ? this.#merged(write)
        : { fields: [{ path, value: this.#valueOf(write) }], isOpen: false },
    );
    this.#fields.set(write, fields);
    return fields;
  }

  #bounded<Result>(otherwise: Result, find: () => Result): Result {
    const { facts } = this;
    if (facts.isExhausted || facts.depth > 2 * MAX_DEPTH) return otherwise;
    facts.depth += 1;
    const result = find();
    facts.depth -= 1;
    return result;
  }

  #variablesAt(site: Site): Fields {
    const names = new Set([
      ...this.names(),
      ...this.graph.scopesAround(site.scopeId).flatMap((id) => [...this.graph.at(id).locals]),
    ]);
    const fields = [...names].flatMap((name) => {
      const value = this.lookUp(name, site);
      return typeof value === 'string' ? [] : [{ path: [name], value }];
    });
    return { fields, isOpen: this.isOpenAt(site) };
  }

  #lookUp(name: string, site: Site): Variable {
    const scopes = this.graph.scopesAround(site.scopeId);
    const { writes, reachesStart } = this.#writesReaching(name, site, scopes);
    const given = reachesStart ? this.#given(name) : [];
    const fields: Field[] = given.flatMap((value) =>
      typeof value === 'string' ? [] : [{ path: [name], value }],
    );
    let isOpen = given.includes('unlisted') || (reachesStart && this.#startsWithAny);
    let mayBeReplaced = isOpen && fields.length === 0;
    for (const write of writes) {
      const written = this.fieldsOf(write);
      this.facts.spend(written.fields.length);
      const own = written.fields.filter(({ path }) => path[0] === name);
      fields.push(...own);
      if (own.length > 0 || !written.isOpen) continue;
      isOpen = true;
      mayBeReplaced ||= write.origin.kind !== 'error-report';
    }
    if (fields.length === 0) {
      if (!isOpen && this.graph.process.variables.has(name)) return unset;
      if (scopes.some((id) => this.graph.at(id).locals.has(name))) return unknown;
      return isOpen ? 'unlisted' : 'missing';
    }
    const value = this.#combined(fields, isOpen);
    if (isOpen && (!value.isDeclared || (this.#isOfCamunda && mayBeReplaced))) return unknown;
    return mayBeReplaced ? { ...value, mayBeReplaced } : value;
  }

  #combined(fields: readonly Field[], isOpen: boolean): Known {
    const wholes = fields.flatMap(({ path, value }) => (path.length === 1 ? [value.type] : []));
    let type = wholes.length > 0 || isOpen ? unionOf(wholes) : simple('null');
    for (const { path, value } of fields) {
      if (path.length === 1) continue;
      this.facts.spend(fields.length + (type.kind === 'context' ? type.entries.size : 0));
      type = this.facts.isExhausted ? anyType : withField(type, path.slice(1), value.type);
    }
    return derived(
      type,
      fields.map(({ value }) => value),
    );
  }

  /** Walks backwards from the site, and stops on each path at the first write that replaces the whole variable. */
  #writesReaching(
    name: string,
    site: Site,
    scopes: readonly string[],
  ): { readonly writes: ReadonlySet<PlacedWrite>; readonly reachesStart: boolean } {
    const { graph } = this;
    const isVisible = (write: PlacedWrite | null): write is PlacedWrite =>
      write !== null && (write.path[0] ?? name) === name && scopes.includes(graph.holderOf(write, name));
    const writes = new Set<PlacedWrite>();
    const seen = new Set(site.points);
    for (const { write, previous } of seen) {
      if (isVisible(write)) {
        writes.add(write);
        if (alwaysReplaces(write)) continue;
      }
      for (const point of previous) seen.add(point);
    }
    const others = [name, undefined]
      .flatMap((key) => graph.writesByName.get(key) ?? [])
      .filter((point) => !seen.has(point));
    const mayRace = graph.hasParallelPaths && others.length > 0;
    const ordered = mayRace ? [reachedFrom(site.points, 'previous'), reachedFrom(site.points, 'next')] : [];
    const isUntimed = site.points.some((point) => graph.untimed.has(point));
    for (const point of others) {
      const isBeside = mayRace && !ordered.some((points) => points.has(point));
      if ((isBeside || isUntimed || graph.untimed.has(point)) && isVisible(point.write))
        writes.add(point.write);
    }
    this.facts.spend(
      ordered.reduce(
        (sum, { size }) => sum + size,
        seen.size + (writes.size + others.length) * scopes.length,
      ),
    );
    return { writes, reachesStart: seen.has(graph.at(graph.process.id).begun) };
  }

  /** Returns the value that each caller passes under the name. */
  #given(name: string): readonly Variable[] {
    const { inputs } = this.graph.process;
    const input = inputs?.get(name);
    if (inputs !== undefined)
      return input === undefined ? [] : [declared(this.facts.payloads.ofDeclared(input))];
    if (this.#asking.has(name)) return ['unlisted'];
    this.#asking.add(name);
    const given = this.#callers().flatMap(({ types, call }) => {
      const site = types.graph.beginOf(call);
      const named = (call.params ?? []).filter((param) => param.name === name);
      return [
        ...named.map(({ expression }) => types.evaluate(expression, site)),
        ...(passesAll(call) ? [types.lookUp(name, site)] : []),
      ];
    });
    this.#asking.delete(name);
    return given;
  }

  #merged(write: PlacedWrite): Fields {
    const { origin } = write;
    if (origin.kind === 'person') return fieldsOfTask(origin.task, this.facts.parts);
    if (origin.kind === 'called') {
      const called = this.inside(origin.call);
      if (called === null) return anyFields;
      if (called.graph.process.result === undefined) return called.#variablesAt(called.end);
    }
    const value = this.#valueOf(write);
    const { type } = value;
    if (type.kind !== 'context')
      return { fields: [], isOpen: origin.kind === 'signal' || mayBe(type, 'context') };
    const fields = [...type.entries].map(([name, entry]) => ({
      path: [name],
      value: { ...value, type: entry },
    }));
    return { fields, isOpen: origin.kind === 'signal' || type.others === 'possible' };
  }

  #valueOf({ origin, site }: PlacedWrite): Known {
    switch (origin.kind) {
      case 'string':
      case 'number':
        return derived(simple(origin.kind), []);
      case 'template':
        return origin.gives === 'text' ? derived(simple('string'), []) : unknown;
      case 'mapping':
      case 'script':
        return this.evaluate(origin.expression, site);
      case 'item': {
        const list = this.evaluate(origin.expression, site);
        return derived(elementOf(list.type), [list]);
      }
      case 'collected':
        return this.#collected(origin.loop, origin.variable, site);
      case 'message':
        return declared(this.facts.payloads.ofSource(origin.source));
      case 'signal':
        return this.#shared(this.facts.shared.bySignal.get(origin.name) ?? [], null);
      case 'store':
        return this.#shared(this.facts.shared.byStore.get(origin.store.store) ?? [], origin.store.field);
      case 'person':
        return declared(typeOfSubmission(origin.task, this.facts.parts));
      case 'answer':
        return declared(this.facts.typeOfAnswer(origin.task));
      case 'decision': {
        const { decision, call } = origin;
        if (decision === null || typeof call?.binding === 'object') return unknown;
        return declared(
          typeOfDecision(
            call === undefined ? decision : (decision.byCamunda ?? decision),
            call?.form ?? null,
          ),
        );
      }
      case 'called': {
        const called = this.inside(origin.call);
        if (called === null) return unknown;
        return origin.expression === null
          ? (called.result() ?? called.allAt(called.end))
          : called.evaluate(origin.expression, called.end);
      }
      default:
        return unknown;
    }
  }

  /**
   * A signal or a record has the types that the package gives it, if they come from a schema. Other packages and the API can
   * write it too, so it may have more fields.
   */
  #shared(values: readonly SharedValue[], readField: string | null): Known {
    this.facts.spend(values.length);
    const fields = values.map(({ process, node, expression, field }): Field => {
      const types = this.#typesOf(process);
      const site = expression && types.graph.sitesIn(node).get(expression);
      const value = expression && site ? types.evaluate(expression, site) : unknown;
      return { path: field === null ? [NO_NAME] : [NO_NAME, field], value };
    });
    const whole = this.#combined(fields, false);
    const entries = whole.type.kind === 'context' ? whole.type.entries : undefined;
    const type = readField === null ? whole.type : entries?.get(readField);
    return whole.isDeclared && type !== undefined ? { ...whole, type, mayBeReplaced: true } : unknown;
  }

  #collected({ outputElement }: MultiInstanceLoop, variable: string | null, site: Site): Known {
    const item =
      outputElement === undefined
        ? orUnknown(this.lookUp(variable ?? NO_NAME, site))
        : this.evaluate(outputElement, site);
    return derived(listOf(item.type), [item]);
  }
}

const anyFields: Fields = { fields: [], isOpen: true };

function orUnknown(variable: Variable): Known {
  return typeof variable === 'string' ? unknown : variable;
}

export function passesAll({ params, paramsUnderAll }: CallActivity): boolean {
  return params === null || paramsUnderAll !== undefined;
}

/** A node that can end in several ways need not make each of its writes. */
function alwaysReplaces({ path, node, origin, stage }: PlacedWrite): boolean {
  if (path.length !== 1) return false;
  if (stage !== 'work') return true;
  if ('triggers' in node && node.triggers.length > 1) return false;
  return (
    origin.kind !== 'message' ||
    (!origin.source.mergesPayload && (node.kind === 'receiveTask' || 'triggers' in node))
  );
}
