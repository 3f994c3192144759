/** Lets an operator reach the variables that a step sees, which in a called flow or a loop are not those of the instance. */
import { shellWord } from '../../base/quote-text.ts';
import type { Context } from '../../definitions/data/values/value.ts';
import { stopsAtFailures } from '../../definitions/model/rules.ts';
import { namesReadIn } from '../../definitions/model/variables/reads-and-writes.ts';
import { expressionsIn } from '../../definitions/model/variables/variable-reads.ts';
import { tokensNamed } from './calls/find-steps.ts';
import { isStuck } from './compensation/running-undo.ts';
import { undoScopeOf } from './compensation/undo-steps.ts';
import { lookUp } from './data/scope-variables.ts';
import { equalValues } from './data/value-equality.ts';
import type { LiveScope, LiveToken } from './state/live-state.ts';
import type { Step } from './state/step.ts';

/** Returns the command of a remedy. Without an id, equal remedies for many instances can be grouped. */
export function setCommandFor(name: string, elementId?: string, instanceId = '<id>'): string {
  const place = elementId === undefined ? '' : ` --seen-from ${shellWord(elementId)}`;
  return `\`sutra instance set ${instanceId}${place} ${shellWord(name)}=<json>\``;
}

/** Returns the command that sets a variable of a running process, which may be a called one. */
export function setCommandIn({ parent, tokens: [token] }: LiveScope, name: string): string {
  return setCommandFor(name, parent === null ? undefined : token?.elementId);
}

/** Lists the tokens at the element in any process, or only those that need a repair if there are such. @throws NeedsParts, NeedsRequests */
export function tokensAt(step: Step, elementId: string): readonly LiveToken[] {
  step.requireParts();
  const tokens = tokensNamed(step, elementId);
  if (tokens.length <= 1) return tokens;
  const stuck = tokens.filter((token) => isStuck(step, token));
  return stuck.length > 0 ? stuck : tokens.filter(({ loop }) => loop === null || loop.active === 0);
}

/** Returns the scope in which a step reads these variables. A call that could not compute its results reads the called flow's. */
export function scopeSeenBy(token: LiveToken, names: readonly string[]): LiveScope {
  const { scope, state, phase, elementId, childScopes } = token;
  const [called] = childScopes ?? [];
  if (called?.kind !== 'called' || state !== 'failed' || phase !== 'completing') return scope;
  const node = scope.graph.node(elementId);
  if (node.kind !== 'callActivity' || !stopsAtFailures(called.graph.rules)) return scope;
  const read = expressionsIn([node.results, called.graph.process.result]).flatMap((each) => each.names);
  return names.every((name) => read.includes(name)) ? called : scope;
}

/** One value must not replace several different ones, such as the items of a loop's runs. */
export function seeTheSame(tokens: readonly LiveToken[], names: readonly string[]): boolean {
  const [first, ...others] = tokens.map((token) => scopeSeenBy(token, names));
  return others.every(
    (scope) =>
      scope.graph === first?.graph &&
      names.every((name) => equalValues(lookUp(scope, name) ?? null, lookUp(first, name) ?? null)),
  );
}

/** Warns of each variable that was set on the instance, and that a step in need of repair does not see. */
export function warnOfUnseen(step: Step, variables: Context): void {
  const { status, instanceId, processId } = step.before;
  if (status === 'failed') step.requireParts();
  // Undo steps have warnings of their own (undo-corrections.ts).
  const tokens = [...step.tokens.values()].filter((token) => undoScopeOf(token) === null);
  for (const [name, value] of Object.entries(variables)) {
    const token = tokens.find((each) => {
      const seen = scopeSeenBy(each, [name]);
      return seen !== step.root && lookUp(seen, name) !== value && isStuck(step, each);
    });
    if (token === undefined) continue;
    const { elementId } = token;
    const scope = scopeSeenBy(token, [name]);
    if (
      scope === token.scope &&
      lookUp(scope, name) === undefined &&
      !namesReadIn(scope.graph.process).has(name)
    )
      continue;
    warnCaller(
      step,
      `${name} is set in ${processId} itself, but the failed step ${elementId} of ${token.scope.graph.process.id} sees another ${name}; set that one with ${setCommandFor(name, elementId, instanceId)}`,
    );
  }
}

/** The warning goes only into the command's answer, because it may quote names from the request. */
export function warnCaller(step: Step, message: string): void {
  step.effects.push({ kind: 'warning', event: 'commandWarning', elementId: null, detail: { message } });
}
