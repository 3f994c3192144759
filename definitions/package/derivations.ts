/** Works out which names of a package's data derive from which others, by the rules of sensitive-names.ts. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { calledIn, fieldsNamedIn } from '../dmn/written-text.ts';
import type { CompiledExpression } from '../feel.ts';
import { argumentValues, childExpressions, type Expression } from '../feel/ast.ts';
import { ALL_VARIABLES } from '../feel/camunda/names.ts';
import { sendsOf } from '../model/channel-uses.ts';
import type { StoreReference } from '../model/data-store.ts';
import { REDACTED_VALUES } from '../model/messaging.ts';
import {
  isActivity,
  type FlowNode,
  type HeaderDefinition,
  type ParamDefinition,
  type ProcessDefinition,
} from '../model/model.ts';
import { originOf, readsAndWrites, type Origin, type Write } from '../model/variables/reads-and-writes.ts';
import { ANY_PART, UNNAMED_FIELD } from '../model/variables/template-names.ts';

/** This stands for variables whose names nobody can tell. No variable has this name. */
export const ANYTHING = '*';
/** An expression mentions this marker if it flattens a value, so that the result may hold any part of it. */
export const DISSOLVED = ANY_PART;
/** These functions can return a field of an object without naming its key. A template's marker counts as one. */
export const UNPACKING_FUNCTIONS = ['get entries', 'get value', UNNAMED_FIELD];
/** These functions return a part of a text. */
export const CUTTING_FUNCTIONS = [
  'substring',
  'substring before',
  'substring after',
  'replace',
  'split',
  'extract',
];
/** This stands for the channel of a send that computes its destination. */
const ANY_CHANNEL = '*';

/** The `names` get their values from the `reads`. Things that are no variables have a colon in their names. */
export interface Derivation {
  readonly reads: readonly string[];
  readonly names: readonly string[];
  /** The names are those of a request or a message, and no variable gets the value. */
  readonly isOutward?: true;
  /** The fields of a message or signal become variables here. */
  readonly isMerged?: true;
  /** The value is the same as one that was read, so it can be recognised. */
  readonly isCopy?: boolean;
  /** This expression gives the value. */
  readonly tree?: Expression | undefined;
  /** The value is only what an unpacking function has taken from a variable. */
  readonly isUnpacked?: boolean;
}

/** Returns the given names, and all names that derive from them. */
export function spread(names: readonly string[], derivations: readonly Derivation[]): ReadonlySet<string> {
  const reached = new Set(names);
  const byRead = new Map<string, Derivation[]>();
  for (const derivation of derivations) {
    for (const name of derivation.reads) getOrAdd(byRead, name, () => []).push(derivation);
  }
  // A set's iterator also visits the names that are added meanwhile.
  for (const name of reached) {
    for (const derivation of byRead.get(name) ?? []) derivation.names.forEach((each) => reached.add(each));
  }
  return reached;
}

export function derivationsAt(node: FlowNode): readonly Derivation[] {
  return [
    ...readsAndWrites(node).writes.flatMap((write) => ofWrite(write, node)),
    ...ofStores(node),
    ...ofRequests(node),
  ];
}

/** A decision's input may be an ordinary object with a sensitive field, which even a constant result can tell. */
export function derivationsFromFields(node: FlowNode): readonly Derivation[] {
  return readsAndWrites(node).writes.flatMap(({ origin, path }) => {
    if (origin.kind !== 'decision' || !origin.decision) return [];
    const functions = calledIn(origin.decision, [...UNPACKING_FUNCTIONS, ...CUTTING_FUNCTIONS]);
    return { reads: [...fieldsNamedIn(origin.decision), ...functions], names: [path.at(-1) ?? ANYTHING] };
  });
}

export function derivationsOfResult({ result = [] }: ProcessDefinition): readonly Derivation[] {
  return result.map(ofParam);
}

/** Only the end of a path counts, because the values around it hold it under that name. */
function ofWrite({ path, origin }: Write, node: FlowNode): readonly Derivation[] {
  const name = path.at(-1);
  if (origin.kind === 'message' || origin.kind === 'signal') {
    const carriers =
      origin.kind === 'signal'
        ? [`signal:${origin.name}`]
        : [origin.source.channel, ANY_CHANNEL].map((each) => `channel:${each}`);
    if (name === undefined)
      return [
        { reads: carriers.map((carrier) => `any:${carrier}`), names: [ANYTHING] },
        { reads: carriers, names: [], isMerged: true },
      ];
    if (origin.kind === 'signal') return [{ reads: carriers, names: [name] }];
    // At the node that receives the message, the name `payload` holds it too.
    return origin.source.mergesPayload
      ? []
      : [
          { reads: carriers, names: [name] },
          { reads: [name], names: ['payload'], isOutward: true },
        ];
  }
  const reads = readsOf(origin, node);
  const expression = 'expression' in origin ? origin.expression : null;
  if (name !== undefined) {
    const isCopy = expression !== null && isPath(expression.tree);
    return [
      {
        reads,
        names: [name],
        tree: expression?.tree,
        isCopy,
        isUnpacked: expression !== null && onlyUnpacks(expression.tree),
      },
    ];
  }
  // Only a context that is spelled out tells the names of the variables that it becomes.
  return [{ reads, names: expression?.tree.kind === 'context' ? keysIn(expression) : [ANYTHING] }];
}

function readsOf(origin: Origin, node: FlowNode): readonly string[] {
  const mentioned = (expression: CompiledExpression | null): string[] =>
    expression === null ? [] : [...mentionsOf(expression)];
  switch (origin.kind) {
    case 'mapping':
    case 'script':
    case 'item':
    case 'called':
      return mentioned(origin.expression);
    case 'collected':
      return [
        ...(origin.variable === null ? [] : [origin.variable]),
        ...mentioned(origin.loop.outputElement ?? null),
      ];
    case 'store':
      return storeNames(origin.store);
    case 'template':
      // A value that a redactor hides has no name of its own, so any text may hold it.
      return [...(origin.gives === 'text' ? [REDACTED_VALUES] : []), ...mentioned(origin.template)];
    case 'decision': {
      const given = ('implementation' in node ? node.params : []).flatMap(({ expression }) =>
        mentioned(expression),
      );
      const inputs = (origin.decision?.inputs ?? []).map(({ name }) => name);
      // A decision of another deployment may read any variable.
      return [...given, ...inputs, ...(origin.call === undefined ? [] : [DISSOLVED])];
    }
    default:
      return [];
  }
}

function ofStores(node: FlowNode): readonly Derivation[] {
  const mappings = isActivity(node)
    ? [...node.data.inputs, ...node.data.outputs]
    : 'outputs' in node
      ? node.outputs
      : [];
  return mappings.flatMap((mapping) =>
    mapping.to.kind === 'store'
      ? [{ reads: readsOf(originOf(mapping), node), names: storeNames(mapping.to.store) }]
      : [],
  );
}

function storeNames({ store, field }: StoreReference): readonly string[] {
  return field === null ? [`store:${store}`] : [`store:${store}`, field];
}

/** A request without a body or parameters carries the variables under their own names, so nothing derives there. */
function ofRequests(node: FlowNode): readonly Derivation[] {
  const sends = sendsOf(node).flatMap(({ channel, body, headers }) => [
    ...ofBody(body, `channel:${channel ?? ANY_CHANNEL}`),
    ...headers.map(ofHeader),
  ]);
  if (node.kind === 'callActivity') return (node.params ?? []).map(ofParam);
  if ('results' in node)
    return [
      ...sends,
      ...node.results.flatMap((result) =>
        result.kind === 'signal' ? ofBody(result.body, `signal:${result.name}`) : [],
      ),
    ];
  if (!('implementation' in node)) return sends;
  // The operands of another engine's code go into a header, as text.
  const hasOperands = node.job?.code?.operands.some(({ expression }) => expression !== null) === true;
  const isRendered = node.implementation.kind === 'template';
  return [
    ...node.params.map((param): Derivation =>
      isRendered ? ofParam(param) : { ...ofParam(param), isOutward: true },
    ),
    ...node.headers.map(ofHeader),
    ...(hasOperands ? [{ reads: [DISSOLVED], names: ['header'], isOutward: true } as const] : []),
    ...sends,
  ];
}

function ofBody(body: CompiledExpression | null, carrier: string): readonly Derivation[] {
  if (body === null) return [];
  const reads = [...mentionsOf(body)];
  if (body.tree.kind !== 'context') return [{ reads, names: [carrier, `any:${carrier}`] }];
  return [
    { reads, names: [carrier] },
    { reads, names: keysIn(body), isOutward: true },
  ];
}

function ofHeader({ value }: HeaderDefinition): Derivation {
  return { reads: [...mentionsOf(value)], names: ['header'], isOutward: true };
}

function ofParam({ name, expression }: ParamDefinition): Derivation {
  const { tree } = expression;
  return { reads: [...mentionsOf(expression)], names: [name], tree, isCopy: isPath(tree) };
}

function isPath(node: Expression): boolean {
  return node.kind === 'name' || (node.kind === 'path' && isPath(node.source));
}

function onlyUnpacks(node: Expression): boolean {
  if (node.kind === 'path') return onlyUnpacks(node.source);
  if (node.kind !== 'invocation' || node.callee.kind !== 'name') return false;
  const isPlain = argumentValues(node.arguments).every((each) => each.kind === 'string' || isPath(each));
  return isPlain && UNPACKING_FUNCTIONS.includes(node.callee.name);
}

/** Returns the keys of the contexts that the expression spells out, because they may become variables. */
function keysIn(expression: CompiledExpression): readonly string[] {
  const keys: string[] = [];
  visit(expression.tree, (node) => {
    if (node.kind === 'context') keys.push(...node.entries.map(({ key }) => key.name));
  });
  return keys;
}

const mentionedNames = new WeakMap<CompiledExpression, ReadonlySet<string>>();

/** Returns every name, property and string in the expression, which covers all that it can read by name. */
export function mentionsOf(expression: CompiledExpression): ReadonlySet<string> {
  const known = mentionedNames.get(expression);
  if (known !== undefined) return known;
  const names = new Set<string>();
  const callees = new Set<Expression>();
  visit(expression.tree, (node) => {
    if (node.kind === 'invocation') callees.add(node.callee);
    // A function that is passed on as a value may be called under any name.
    if (node.kind === 'name' && UNPACKING_FUNCTIONS.includes(node.name) && !callees.has(node))
      names.add(DISSOLVED);
    if (node.kind === 'name') names.add(node.name === ALL_VARIABLES ? DISSOLVED : node.name);
    else if (node.kind === 'path') names.add(node.property.name);
    else if (node.kind === 'string') names.add(node.value);
    else if (node.kind === 'invocation' && dissolves(node)) names.add(DISSOLVED);
  });
  mentionedNames.set(expression, names);
  return names;
}

/** These functions return the contents of a context without their property names. */
const DISSOLVING: ReadonlySet<string> = new Set(['string', 'to json', ...UNPACKING_FUNCTIONS]);
/** These expressions give a single value, so their text can hold no hidden property. */
const SCALARS: ReadonlySet<Expression['kind']> = new Set([
  'number',
  'string',
  'boolean',
  'null',
  'at',
  'arithmetic',
  'negation',
  'comparison',
  'between',
  'in',
  'conjunction',
  'disjunction',
  'instance-of',
]);
const SCALAR_FUNCTIONS: ReadonlySet<string> = new Set([
  'now',
  'today',
  'date',
  'time',
  'date and time',
  'duration',
  'number',
  'count',
  'sum',
]);

function dissolves({ callee, arguments: given }: Extract<Expression, { kind: 'invocation' }>): boolean {
  if (callee.kind !== 'name' || !DISSOLVING.has(callee.name)) return false;
  const [from, key] = argumentValues(given);
  if (callee.name === 'get value') return key?.kind !== 'string';
  return callee.name === 'get entries' || from === undefined || !isScalar(from);
}

function isScalar(node: Expression): boolean {
  if (node.kind !== 'invocation') return SCALARS.has(node.kind);
  return node.callee.kind === 'name' && SCALAR_FUNCTIONS.has(node.callee.name);
}

function visit(node: Expression, onNode: (node: Expression) => void): void {
  onNode(node);
  for (const child of childExpressions(node)) visit(child, onNode);
}
