/** The snapshot lists a short field with its key. `context put({}, card, 1)` makes a key of a value, which may be transient. */
import { isContext, type Value } from '../../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../../definitions/feel.ts';
import { argumentValues, childExpressions, type Expression } from '../../../../definitions/feel/ast.ts';
import type { NamedValue, Snapshot } from '../../state/snapshot.ts';
import type { Stimulus } from '../../state/stimulus.ts';
import { arrivalOf } from '../arrivals.ts';
import { keysIn } from '../former-names.ts';
import { withinLimit } from '../quoted-values.ts';
import { DATA_KEY } from '../sensitive-values.ts';
import { isShort } from '../short-fields.ts';
import { calleeOf, mentionsAny } from './computed-parts.ts';

/** The entry of a shape or a pattern is its kind and a JSON list, whose second item is the key. */
const DESCRIPTION = /^([A-Z]+ )(\[.*)$/s;

export const KEY_MAKERS = ['context put', 'context', 'from json'];

/** Whether the result may have a key that is neither written in the expression nor taken over from an object. */
export function makesKeys(expression: CompiledExpression, result: Value): boolean {
  if (expression.templateText !== undefined) return isContext(result) || Array.isArray(result);
  return mentionsAny(KEY_MAKERS, expression) && hasComputedKey(expression.tree);
}

function hasComputedKey(node: Expression): boolean {
  const callee = calleeOf(node);
  const isPlainPut =
    node.kind === 'invocation' &&
    callee === 'context put' &&
    argumentValues(node.arguments)[1]?.kind === 'string';
  return (KEY_MAKERS.includes(callee) && !isPlainPut) || childExpressions(node).some(hasComputedKey);
}

interface Turn {
  readonly before: Snapshot;
  readonly stimulus: Stimulus | null;
  readonly hasMadeKeys: boolean;
}

/** Takes the keys that may be data from the entries that the turn has added. An entry without its key hides more. */
export function withoutSecretKeys(
  listed: readonly NamedValue[],
  { before, stimulus, hasMadeKeys }: Turn,
): readonly NamedValue[] {
  const earlier = before.quotedValues ?? [];
  if (listed === earlier || listed.length === 0) return listed;
  const [old, secrets] = [new Set(earlier), new Set(earlier.map(([text]) => text))];
  const given = hasMadeKeys ? keysIn([before, stimulus && arrivalOf(stimulus)?.value]) : null;
  const names = given && new Set([...given].map((key) => key.toLowerCase()));
  const isData = (key: string): boolean =>
    DATA_KEY.test(key) || secrets.has(key.toLowerCase()) || names?.has(key.toLowerCase()) === false;
  const cleaned = listed.map((entry) => (old.has(entry) ? entry : withoutKey(entry, isData)));
  return cleaned.every((entry, at) => entry === listed[at]) ? listed : withinLimit(cleaned, true);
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
