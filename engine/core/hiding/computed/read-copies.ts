/**
 * `paid.fee + 1000` names no secret, but tells one if an answer has repeated it as `fee`. Only the end of a turn knows what views
 * withhold, so the turn collects the texts of its operands (operand-texts.ts) and judges them then.
 *
 * - If an operand from outside is a copy, its key becomes a sensitive name (former-names.ts), and the turn runs again with it.
 * - An operand may also have a secret by chance, or be tested for its other words. The log then names the element.
 */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import { ANSWER } from '../../../../definitions/model/original-body.ts';
import { namesReadIn } from '../../../../definitions/model/variables/reads-and-writes.ts';
import { writesOf, type Origin } from '../../../../definitions/model/variables/variable-writes.ts';
import { derivationsAt, spread } from '../../../../definitions/package/derivations.ts';
import { openNamesOf } from '../../../../definitions/package/sensitive-names.ts';
import { mapLeaves } from '../../messages/redactions.ts';
import type { WarningEffect } from '../../state/effect.ts';
import type { LiveScope } from '../../state/live-state.ts';
import type { NamedValue } from '../../state/snapshot.ts';
import { keysIn } from '../former-names.ts';
import { withHiddenScalars } from '../hidden-payloads.ts';
import { WITHHELD_TEXT } from '../hidden-spans.ts';
import type { ReadOperand } from '../read-secrets.ts';
import type { SensitiveValues } from '../sensitive-values.ts';
import { MIN_CHARACTERS } from '../text-search.ts';
import type { Options } from './listed-options.ts';

export interface KnownSecrets {
  readonly scopes: readonly LiveScope[];
  readonly values: () => SensitiveValues;
  readonly options: Options | null;
  /** These texts are hidden by their value, and may only quote a secret. */
  readonly listed: readonly (readonly NamedValue[])[];
}

export interface ReadCopies {
  /** The instance must take these for sensitive names. */
  readonly names: readonly string[];
  readonly warnings: readonly WarningEffect[];
}

export function readCopiesOf(operands: readonly ReadOperand[], known: KnownSecrets): ReadCopies {
  const [names, warnings] = [new Set<string>(), new Map<string, WarningEffect>()];
  for (const operand of operands) {
    const { scope, elementId, isShown } = operand;
    const found = secretIn(operand, known);
    if (found === null) continue;
    const name = found.isCopy && scope.graph.rules.hidesUnrecognisedSecrets ? nameFor(operand, known) : null;
    const detail = { processId: scope.graph.process.id, variable: found.name };
    if (name !== null) names.add(name);
    else if (isShown)
      warnings.set(`${detail.processId} ${elementId}`, {
        kind: 'warning',
        event: 'resultShown',
        elementId,
        detail,
      });
  }
  return { names: [...names], warnings: [...warnings.values()] };
}

/** Returns the name of a secret that the operand has, and whether that is surely a copy. */
function secretIn(
  { scope, path, isCut, texts }: ReadOperand,
  { scopes, values, options, listed }: KnownSecrets,
): { readonly name: string; readonly isCopy: boolean } | null {
  const { process } = scope.graph;
  const isCalled = process !== scopes[0]?.graph.process;
  const joined = [...texts].join('\0');
  const isOutside = (): boolean => path.some((name) => namesFromOutside(process, isCalled).has(name));
  // The model's own data has its options whatever the secret is.
  if (options?.isListedIn(joined) === true && values().hasOptionIn(joined) && isOutside())
    return { name: options.name, isCopy: [...texts].some((text) => options.get(text) !== undefined) };
  // A cut from any other secret is hidden by its value (cut-secrets.ts).
  if (isCut) return null;
  const quoted = values()
    .quotedIn(joined)
    .filter(([text]) => options?.get(text) === undefined);
  if (quoted[0] === undefined) return null;
  const sentences = new Set(listed.flat().flatMap(([text]) => (text.includes(' ') ? text : [])));
  // An amount is often equal to a short field, such as a card's code or year.
  const copy = quoted.find(
    ([text, , field]) =>
      texts.has(text) && !sentences.has(text) && (field === undefined || text.length > MIN_CHARACTERS),
  );
  return { name: (copy ?? quoted[0])[1], isCopy: copy !== undefined && isOutside() };
}

/** Prefers the operand's key to its whole variable, unless views show other data under that key. Returns null if the author has opened both. */
function nameFor({ scope, path }: ReadOperand, { scopes, values }: KnownSecrets): string | null {
  const [variable = '', key = variable] = [path[0], path.at(-1)];
  const data = withHiddenScalars(
    scopes.map(({ variables }) => variables),
    values(),
  );
  const shown = mapLeaves(data, '', (_, leaf) => (leaf === WITHHELD_TEXT ? null : leaf));
  const others = keysIn(shown, new Set([variable]));
  const open = openNamesOf(scope.graph.process);
  const names = others.has(key) ? [variable, key] : [key, variable];
  return names.find((name) => !open.includes(name)) ?? null;
}

const PROGRAMS: readonly Origin['kind'][] = ['answer', 'message', 'signal', 'called'];

const outsideNames = new WeakMap<ProcessDefinition, Map<boolean, ReadonlySet<string>>>();

/** Returns the names whose values another program or a caller may have given after the start, and those that derive from them. */
function namesFromOutside(process: ProcessDefinition, isCalled: boolean): ReadonlySet<string> {
  return getOrAdd(
    getOrAdd(outsideNames, process, () => new Map()),
    isCalled,
    () => {
      const nodes = [...process.nodes.values()];
      const writes = nodes
        .filter(({ id, kind }) => kind !== 'startEvent' || !process.children.includes(id))
        .flatMap(writesOf);
      const given = writes.filter(({ origin }) => PROGRAMS.includes(origin.kind)).map(({ path }) => path[0]);
      const written = new Set(writes.map(({ path }) => path[0]));
      // A caller or a merged result may give any name.
      const unwritten =
        isCalled || given.includes(undefined)
          ? [...namesReadIn(process)].filter((name) => !written.has(name))
          : [];
      const sources = [ANSWER, 'payload', ...unwritten, ...given.flatMap((name) => name ?? [])];
      return spread(sources, nodes.flatMap(derivationsAt));
    },
  );
}
