/** Works out the traces of an expression from those of its names, by the rules of engine/core/secrets/expression-marks.ts. */
import { argumentValues, childExpressions, type Expression } from '../../feel/ast.ts';
import { readsOwnEntries, selectionOf } from '../../model/variables/selection.ts';
import {
  distinct,
  flat,
  inField,
  LIKELY,
  traceOf,
  under,
  VISIBLE,
  type Certainty,
  type Traces,
} from './traces.ts';

/** What an expression sees. */
export interface TraceReader {
  /** The names that are declared sensitive. */
  readonly names: ReadonlySet<string>;
  read(name: string): Traces;
}

/** These functions give the contents of a context without their keys. */
const DISSOLVING =
  /^(?:string|to json|get entries|get value|juel(?:Property|Element|Index|Text|Json|Members))$/;
/** These expressions may give a context. */
const CARRYING = /^(?:name|path|filter|if|for|context|list|invocation)$/;
const SCALAR_FUNCTIONS = /^(?:now|today|date|time|date and time|duration|number|count|sum|string)$/;

export function tracesOf(node: Expression, reader: TraceReader): Traces {
  if (node.kind === 'name') return reader.read(node.name);
  const selection = selectionOf(node);
  if (selection !== null) {
    const { source, key } = selection;
    if (key === null) return tracesOf(source, reader);
    return reader.names.has(key) ? [traceOf(key, VISIBLE)] : inField(tracesOf(source, reader), key);
  }
  if (node.kind === 'context' && !readsOwnEntries(node))
    return node.entries.flatMap(({ key, value }) => entryTraces(key.name, tracesOf(value, reader), reader));
  const parts = childExpressions(node).flatMap((child) => tracesOf(child, reader));
  if (node.kind === 'list') return distinct(parts);
  return flat(dissolves(node) ? [...parts, ...unseenFields(reader, LIKELY)] : parts);
}

/** Returns the traces of a context with this entry. */
export function entryTraces(key: string, traces: Traces, { names }: Pick<TraceReader, 'names'>): Traces {
  return under([key], names.has(key) ? [traceOf(key, VISIBLE)] : traces);
}

/** Any context may have a field with a declared name, which the model need not mention. */
export function unseenFields({ names }: Pick<TraceReader, 'names'>, certainty: Certainty): Traces {
  const [first] = names;
  return first === undefined ? [] : [traceOf(first, certainty)];
}

export function mayBeContext(node: Expression): boolean {
  if (node.kind === 'invocation' && node.callee.kind === 'name')
    return !SCALAR_FUNCTIONS.test(node.callee.name);
  return CARRYING.test(node.kind);
}

function dissolves(node: Expression): boolean {
  if (node.kind !== 'invocation') return false;
  const given = argumentValues(node.arguments);
  const isDissolving = (each: Expression): boolean => each.kind === 'name' && DISSOLVING.test(each.name);
  return given.some(isDissolving) || (isDissolving(node.callee) && given.some(mayBeContext));
}
