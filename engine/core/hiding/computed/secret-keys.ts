/** The snapshot lists a short field with its key. `context put({}, card, 1)` makes a key of a value, which may be transient. */
import { isContext, type Value } from '../../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../../definitions/feel.ts';
import { argumentValues, childExpressions, type Expression } from '../../../../definitions/feel/ast.ts';
import type { NamedValue, Snapshot } from '../../state/snapshot.ts';
import type { Stimulus } from '../../state/stimulus.ts';
import { arrivalOf } from '../arrivals.ts';
import { keysIn } from '../former-names.ts';
import { withinLimit } from '../quoted-values.ts';
import type { CutSecrets } from '../read-secrets.ts';
import { DATA_KEY, type SensitiveValues } from '../sensitive-values.ts';
import { isShort } from '../short-fields.ts';
import { calleeOf, mentionsAny } from './computed-parts.ts';

/** The entry of a shape or a pattern is its kind and a JSON list, whose second item is the key. */
const DESCRIPTION = /^([A-Z]+ )(\[.*)$/s;

const PUTTERS = ['context put', 'put'];
export const KEY_MAKERS = [...PUTTERS, 'context', 'from json'];

/** Whether the result may have a key that is neither written in the expression nor taken over from an object. */
export function makesKeys(expression: CompiledExpression, result: Value): boolean {
  if (expression.templateText !== undefined) return isContext(result) || Array.isArray(result);
  return mentionsAny(KEY_MAKERS, expression) && hasComputedKey(expression.tree);
}

function hasComputedKey(node: Expression): boolean {
  // Such a function may be called under another name. A variable may be named `context`.
  if (node.kind === 'name') return node.name !== 'context' && KEY_MAKERS.includes(node.name);
  if (node.kind === 'invocation' && keyPutBy(node) !== null)
    return argumentValues(node.arguments).some(hasComputedKey);
  return calleeOf(node) === 'context' || childExpressions(node).some(hasComputedKey);
}

/** Returns the key of a `context put`, if it is a constant. */
export function keyPutBy(node: Expression): string | null {
  if (node.kind !== 'invocation' || !PUTTERS.includes(calleeOf(node))) return null;
  const given = node.arguments;
  const key =
    given.kind === 'named' ? given.entries.find(({ name }) => name.name === 'key')?.value : given.values[1];
  return key?.kind === 'string' ? key.value : null;
}

interface Turn {
  readonly before: Snapshot;
  readonly stimulus: Stimulus | null;
  readonly cutSecrets: CutSecrets | null;
}

/** Takes the keys that may be data from the entries that the turn has added. An entry without its key hides more. */
export function withoutSecretKeys(
  listed: readonly NamedValue[],
  turn: Turn,
  secrets: () => SensitiveValues,
): readonly NamedValue[] {
  const earlier = turn.before.quotedValues ?? [];
  if (listed === earlier || listed.length === 0) return listed;
  const [old, names] = [new Set(earlier), fieldNamesIn(turn)];
  const isData = (key: string): boolean =>
    DATA_KEY.test(key) ||
    secrets().get(key.toLowerCase()) !== undefined ||
    names?.has(key.toLowerCase()) === false;
  const cleaned = listed.map((entry) => (old.has(entry) ? entry : withoutKey(entry, isData)));
  return cleaned.every((entry, at) => entry === listed[at]) ? listed : withinLimit(cleaned, true);
}

/** Returns the keys that the turn has not computed, or null if it has computed none. */
function fieldNamesIn({ before, stimulus, cutSecrets }: Turn): ReadonlySet<string> | null {
  if (cutSecrets?.hasMadeKeys !== true) return null;
  const given = keysIn([before, stimulus && arrivalOf(stimulus)?.value]);
  const ofInputs = cutSecrets.tinyInRequests.flatMap(({ field }) => field ?? []);
  return new Set([...given, ...ofInputs].map((key) => key.toLowerCase()));
}

function withoutKey(entry: NamedValue, isData: (key: string) => boolean): NamedValue {
  const [text, name, field] = entry;
  const isDropped = (key: string | null): boolean =>
    key !== null && key !== name.toLowerCase() && isData(key);
  if (field !== undefined) {
    if (!isDropped(field.key)) return entry;
    // A value follows the empty key wherever it stands.
    return isShort(entry) ? [text, name, { ...field, key: '' }] : [text, name];
  }
  const [, kind, json] = DESCRIPTION.exec(text) ?? [];
  if (kind === undefined || json === undefined) return entry;
  const [look, key, ...rest] = JSON.parse(json) as [string, string | null, ...unknown[]];
  return isDropped(key) ? [kind + JSON.stringify([look, null, ...rest]), name] : entry;
}
