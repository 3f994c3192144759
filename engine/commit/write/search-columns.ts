/** The values by which operators find an instance. They are stored in clear beside its snapshot. */
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { ANYTHING } from '../../../definitions/package/sensitive-names.ts';
import { MAX_ALIAS_LENGTH } from '../../core/data/aliases.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import { isEngineAlias } from '../../turns/message-targets.ts';

/**
 * The key of a new instance: its variable `businessKey`, or else the first alias that it registered. The key outlives
 * the instance's aliases, so a package with sensitive data does not get one from an alias.
 */
export function businessKeyOf(
  snapshot: Snapshot | null,
  aliases: readonly { readonly name: string; readonly value: string }[],
  process: ProcessDefinition | undefined,
  original?: { readonly businessKey: string | null },
): string | null {
  const given = snapshot?.scopes[0]?.variables['businessKey'];
  const isGiven = typeof given === 'string' && given !== '' && given.length <= MAX_ALIAS_LENGTH;
  const key = isGiven ? given : aliases.find(({ name }) => !isEngineAlias(name))?.value;
  if (key === undefined || key.includes('\u0000') || !key.isWellFormed()) return null;
  if (process === undefined) return null;
  // A copy's key may be a value that only the original's version hid.
  if (original && original.businessKey !== key && (snapshot?.formerNames ?? snapshot?.quotedValues))
    return null;
  const sensitive = process.sensitiveNames;
  if (sensitive === undefined) return key;
  return isGiven && !sensitive.has('businessKey') && !sensitive.has(ANYTHING) ? key : null;
}

/** The ids of the elements that have a token, separated by spaces. A called process counts as its call activity. */
export function activeElementsOf({ tokens, scopes }: Snapshot): string {
  if (tokens.length <= 1) return tokens[0]?.elementId ?? '';
  const called = new Set<number | null>();
  // A scope comes after its parent.
  for (const { id, parentId, kind } of scopes) if (kind === 'called' || called.has(parentId)) called.add(id);
  const own = tokens.filter(({ scopeId }) => !called.has(scopeId));
  return [...new Set(own.map(({ elementId }) => elementId))].join(' ');
}
