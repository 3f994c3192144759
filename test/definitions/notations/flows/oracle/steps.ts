/** What the text of a flow says, as plain data from YAML. A step that calls a flow with inputs holds its `signature` and `steps`. */

export const isAny = (step) => step.parallel?.any !== undefined;
export const branchesOf = (step) => step.parallel?.any ?? step.parallel ?? [];
export const undoOf = (step) => (Array.isArray(step.compensate) ? step.compensate : null);
export const handlersOf = (step) => [
  ...(step['on-error'] ?? []),
  ...(step['on-timeout'] ?? []),
  ...(step['on-escalation'] ?? []),
];

/** The lists of steps directly inside a step, in the order of the text. */
export function listsOf(step) {
  const cases = step.choose ?? (Array.isArray(step.wait) ? step.wait : []);
  return [
    step.try,
    step.steps,
    ...branchesOf(step),
    ...[...cases, ...handlersOf(step)].map((each) => each.steps ?? each.else),
    undoOf(step),
  ].filter(Array.isArray);
}

export function allIn(steps) {
  return steps.flatMap((step) => [step, ...listsOf(step).flatMap(allIn)]);
}

/** The variables that a step itself writes. */
export function namesWrittenBy(step) {
  return [
    ...Object.keys(step.set ?? step.collect ?? {}),
    ...(typeof step.output === 'object' ? Object.keys(step.output) : [step.output]),
    step.variable,
    step.render && 'responseBody',
    ...handlersOf(step).map((handler) => handler['code-variable']),
  ].filter((name) => name !== undefined);
}

/**
 * Rule 1: maps each flow and each `for-each` to its own variables, which are those that no step outside may have written
 * before it begins. `undone` has those of them that undo steps write.
 */
export function scopesOf(flow) {
  const scopes = new Map();
  const open = (owner, given, parent, outer) => {
    const scope = { names: new Set(given), undone: new Set(), parent, outer };
    scopes.set(owner, scope);
    walk(owner.steps, scope, [...outer, ...given], false);
  };
  /** Returns the names that may have been written after the steps. */
  const walk = (steps, scope, earlier, isUndo) =>
    steps.reduce((before, step) => {
      const written = namesWrittenBy(step);
      for (const name of written) {
        let holder = scope;
        while (holder.outer.includes(name)) holder = holder.parent;
        holder.names.add(name);
        if (isUndo) holder.undone.add(name);
      }
      if (step.signature !== undefined) open(step, Object.keys(step.signature.inputs), null, []);
      if (step['for-each'] !== undefined) {
        open(step, [step['for-each']], scope, before);
        return [...before, ...written];
      }
      const begun = [...walk(step.try ?? [], scope, before, isUndo), ...written];
      const lists = listsOf(step).filter(
        (list) => list !== step.try && list !== undoOf(step) && !step.signature,
      );
      walk(undoOf(step) ?? [], scope, begun, true);
      return [...new Set([...begun, ...lists.flatMap((list) => walk(list, scope, begun, isUndo))])];
    }, earlier);
  open(flow, Object.keys(flow.variables ?? {}), null, []);
  return scopes;
}

/** Evaluates the few forms of FEEL that the generator writes. `read` gives undefined for a missing variable. */
export function evaluate(text, read, onFailure = () => {}) {
  const source = String(text).replace(/^=/, '');
  if (/^\d+$/.test(source)) return Number(source);
  if (source === '[]') return [];
  if (source.startsWith('['))
    return source
      .slice(1, -1)
      .split(', ')
      .map((item) => evaluate(item, read, onFailure));
  if (source.includes(' or '))
    return source.split(' or ').some((each) => evaluate(each, read, onFailure) === true);
  const [left, operator, right] = source.split(' ');
  const given = read(left.replace(/\.ok$/, ''));
  const value = given ?? null;
  if (given === undefined) onFailure();
  if (operator === undefined) return value;
  // A list cannot be compared with a boolean or a number.
  if (Array.isArray(value)) return null;
  if (left.endsWith('.ok')) {
    if (value === null || typeof value !== 'object') onFailure();
    return value?.ok === (right === 'true');
  }
  if (operator === '=') return value === Number(right);
  if (typeof value !== 'number') return null;
  return operator === '+' ? value + Number(right) : value > Number(right);
}

/** Names a call by its step and its request. A variable that is null counts as unset, and `loopCounter` is left out. */
export function callLabel(id, request) {
  const entries = Object.entries(request).filter(([name, value]) => value !== null && name !== 'loopCounter');
  return `call ${id} ${JSON.stringify(Object.fromEntries(entries.sort(([one], [other]) => one.localeCompare(other))))}`;
}

/** A handler for the very code comes before one for any code. */
export function handlerOf(handlers = [], code) {
  return handlers.find((each) => each.code === code) ?? handlers.find((each) => each.code === undefined);
}

export function canBeUndone(step) {
  const inside = step.try === undefined ? listsOf(step).flat() : step.try;
  return [step, ...allIn(inside)].some((each) => undoOf(each) !== null);
}
