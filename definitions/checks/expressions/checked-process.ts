/**
 * Checks each expression of one process in the scope in which it is evaluated.
 *
 * If an expression sees only a message, an unknown name or a mismatch with the channel's schema is an error. In a process, a name
 * is unknown only if nothing can have set it. That is a warning, as is every finding that depends on the types of variables.
 * Names are not checked if a step may set any variable. A mistake that does not depend on variables is always an error. A mistake
 * that only `VariableTypes` shows is a warning.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { asAdvice } from '../../advice.ts';
import type { CompiledExpression } from '../../feel.ts';
import {
  checkExpression,
  type CheckScope,
  type Expectation,
  type FeelFinding,
} from '../../feel/check/check-expression.ts';
import type { KnownTypes } from '../../feel/check/scope.ts';
import { anyType, simple, unionOf, type StaticType } from '../../feel/check/static-type.ts';
import {
  expectationsOf,
  type ExpressionRole,
  type ModelExpression,
  messageNames,
  type PlacedExpression,
} from '../../model/expression-use.ts';
import {
  messageTriggersOf,
  type FlowNode,
  type MessageTrigger,
  type ProcessDefinition,
  type SourceDefinition,
} from '../../model/model.ts';
import type { Site, WriteGraph } from '../../model/variables/write-graph.ts';
import { checkAtSite } from '../types/check-at-site.ts';
import type { VariableTypes } from '../types/variable-types.ts';
import type { PayloadTypes } from './payload-types.ts';
import { variablesOf, type ProcessVariables } from './process-variables.ts';

export class CheckedProcess {
  readonly process: ProcessDefinition;
  readonly #payloads: PayloadTypes;
  readonly #variables: ProcessVariables;
  /** The scopes are cached, because a process may have thousands of names and expressions. */
  readonly #scopes = new Map<ExpressionRole, CheckScope>();
  readonly #types: VariableTypes | null;
  readonly #sites = new Map<FlowNode, ReadonlyMap<CompiledExpression, Site>>();

  /** @param types null if the package has nothing that types could be followed from */
  constructor(process: ProcessDefinition, payloads: PayloadTypes, types: VariableTypes | null) {
    this.#types = types;
    this.process = process;
    this.#payloads = payloads;
    this.#variables = variablesOf(process, payloads);
  }

  /** @param elementId the id of the node or flow that has the expression */
  check(use: ModelExpression, elementId: string): readonly Finding[] {
    const { enforced, advised } = expectationsOf(use.role);
    const findings = this.#findingsFor(use, enforced, elementId);
    if (advised === null || findings.length > 0) return findings;
    return this.#findingsFor(use, advised, elementId).map(asAdvice);
  }

  #findingsFor(use: ModelExpression, expected: Expectation, elementId: string): readonly Finding[] {
    const findings = this.#check(use, expected, this.process.nodes.get(elementId));
    const followed = this.#types === null ? [] : this.#checkFollowed(use, expected, elementId, this.#types);
    return placedFindings(use, findings, followed);
  }

  #checkFollowed(
    { expression, role }: ModelExpression,
    expected: Expectation,
    elementId: string,
    types: VariableTypes,
  ): readonly FeelFinding[] {
    const node = this.process.nodes.get(elementId);
    const { tree, dialect } = expression;
    const overMessage =
      node === undefined ? null : this.#messageScope(role, node, expression, types.facts.payloads);
    if (overMessage !== null) return checkExpression(tree, { dialect, ...overMessage }, expected).findings;
    if (role === 'calledResult') {
      const called = node?.kind === 'callActivity' ? types.inside(node) : null;
      if (called === null) return [];
      return checkAtSite(expression, expected, {
        types: called,
        site: called.end,
        special: new Map(),
      });
    }
    const special = new Map(this.#namesFor(role));
    if (elementId === this.process.id && this.process.result !== undefined)
      return checkAtSite(expression, expected, { types, site: types.end, special });
    const owner = node ?? this.process.nodes.get(this.process.flows.get(elementId)?.sourceId ?? '');
    if (owner === undefined) return [];
    // At a node that receives a message or an answer, `header` and `event` describe that message, and hide any variable.
    const takesMessage = types.graph
      .at(owner.id)
      .writes.some(({ origin }) => origin.kind === 'message' || origin.kind === 'answer');
    for (const name of ['header', 'event']) {
      if (takesMessage || !types.graph.writesByName.has(name)) special.set(name, anyType);
    }
    if (role === 'alias') special.set('payload', anyType);
    const site =
      node === undefined
        ? { points: [types.graph.at(owner.id).exit], scopeId: owner.parentId }
        : this.#siteIn(node, expression, types.graph);
    return checkAtSite(expression, expected, {
      types,
      site: role === 'alias' ? types.graph.anyTimeIn(owner.id) : site,
      special,
    });
  }

  #siteIn(node: FlowNode, expression: CompiledExpression, graph: WriteGraph): Site {
    // The timer of a boundary event may read the variables of its activity.
    if (node.kind === 'boundaryEvent') return graph.anyTimeIn(node.attachedToId);
    const timed = getOrAdd(this.#sites, node, () => graph.sitesIn(node)).get(expression);
    const { begun, ran } = graph.at(node.id);
    return (
      timed ?? ('triggers' in node ? graph.anyTimeIn(node.id) : { points: [begun, ran], scopeId: node.id })
    );
  }

  #check(
    { expression, role }: ModelExpression,
    expected: Expectation,
    node: FlowNode | undefined,
  ): readonly FeelFinding[] {
    const { tree, dialect } = expression;
    const check = (scope: CheckScope): readonly FeelFinding[] =>
      checkExpression(tree, { dialect, ...scope }, expected).findings;
    const overMessage =
      node === undefined ? null : this.#messageScope(role, node, expression, this.#payloads);
    if (overMessage !== null) return check(overMessage);
    const untyped = check(openScope);
    const typed = check(this.#processScope(role));
    return typed.map((finding) =>
      isAmong(finding, untyped) ? finding : { ...finding, severity: 'warning' },
    );
  }

  /** Returns the scope of an expression that sees only a message: a dedup key, or an alias of a start event. */
  #messageScope(
    role: ExpressionRole,
    node: FlowNode,
    expression: ModelExpression['expression'],
    payloads: PayloadTypes,
  ): CheckScope | null {
    const triggers = messageTriggersOf(node);
    if (role === 'dedupKey') {
      const sources = triggers.map(({ source }) => source).filter(({ dedupKey }) => dedupKey === expression);
      return sources.length === 0 ? null : { names: this.#namesOf(sources, payloads), unknownNames: 'error' };
    }
    const isStart = node.kind === 'startEvent' && node.parentId === this.process.id;
    if (role !== 'alias' || !isStart) return null;
    const sources = sourcesOf(triggers, expression);
    if (sources.length === 0) return null;
    return { names: this.#withDeclared(this.#namesOf(sources, payloads)), unknownNames: 'error' };
  }

  /** The variables that the process declares are there when it starts. */
  #withDeclared(names: ReadonlyMap<string, StaticType>): KnownTypes {
    const { variables } = this.process;
    return {
      get: (name) => names.get(name) ?? (variables.has(name) ? anyType : undefined),
      *keys() {
        yield* names.keys();
        yield* variables.keys();
      },
    };
  }

  #namesOf(sources: readonly SourceDefinition[], payloads: PayloadTypes): Map<string, StaticType> {
    const payload = unionOf(sources.map((source) => payloads.ofSource(source)));
    const names = messageNames(payload);
    for (const { variable } of sources) names.set(variable, payload);
    return names;
  }

  #processScope(role: ExpressionRole): CheckScope {
    // The result of a call reads the called process's variables, which this scope does not know.
    if (!this.#variables.isComplete || role === 'calledResult') return openScope;
    return getOrAdd(this.#scopes, role, () => this.#newScope(role));
  }

  #newScope(role: ExpressionRole): CheckScope {
    const names = new Map([...messageNames(anyType), ...this.#variables.types, ...this.#namesFor(role)]);
    return { names, unknownNames: 'warning' };
  }

  /** Returns the names that only expressions of this role can read. */
  #namesFor(role: ExpressionRole): readonly (readonly [string, StaticType])[] {
    switch (role) {
      case 'completionCondition':
        return loopCounts
          .flatMap((name) => [
            name,
            ...(this.process.rules.hasExecutionNames ? [name.replace('number', 'nr')] : []),
          ])
          .map((name) => [name, simple('number')]);
      case 'loopCondition':
        return [['loopCounter', simple('number')]];
      case 'activationCondition':
        return ['activationCount', ...this.process.flows.keys()].map((name) => [name, simple('number')]);
      default:
        return [];
    }
  }
}

/** Gives the findings their places. A finding from followed types is added only where no other has been reported. */
export function placedFindings(
  use: PlacedExpression,
  findings: readonly FeelFinding[],
  followed: readonly FeelFinding[],
): readonly Finding[] {
  const placed = ({ code, severity, message, from }: FeelFinding): Finding => ({
    code,
    severity,
    message,
    place: use.placeAt(from),
  });
  const added = followed.filter(
    ({ from, to }) => !findings.some((other) => other.from < to && from < other.to),
  );
  return [...findings.map(placed), ...added.map((finding) => placed({ ...finding, severity: 'warning' }))];
}

const loopCounts = [
  'numberOfInstances',
  'numberOfActiveInstances',
  'numberOfCompletedInstances',
  'numberOfTerminatedInstances',
];

const openScope: CheckScope = { names: new Map(), unknownNames: 'nothing' };

function sourcesOf(
  triggers: readonly MessageTrigger[],
  expression: ModelExpression['expression'],
): readonly SourceDefinition[] {
  return triggers
    .filter(({ aliases }) => aliases.some((alias) => alias.expression === expression))
    .map(({ source }) => source);
}

function isAmong(finding: FeelFinding, others: readonly FeelFinding[]): boolean {
  return others.some(
    ({ code, from, to, severity }) =>
      code === finding.code && from === finding.from && to === finding.to && severity === finding.severity,
  );
}
