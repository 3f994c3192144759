/** Compares settings and keys by their normal forms, in which the name of a message's variable does not matter. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { sha256 } from '../../../base/sha256.ts';
import type { CompiledExpression } from '../../feel.ts';
import type { AliasDefinition, ProcessDefinition } from '../../model/model.ts';
import { readsIn } from '../../model/variables/accesses.ts';
import { normalForm, type Rename } from '../../model/variables/normal-form.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { receiversOf, type Receiver } from './receivers.ts';

/** Lists the names of the settings that differ. */
export function changedSettings<Owner>(
  settings: Readonly<Record<string, (owner: Owner) => unknown>>,
  old: Owner,
  next: Owner,
): readonly string[] {
  return Object.entries(settings).flatMap(([name, read]) =>
    normalForm(read(old)) === normalForm(read(next)) ? [] : name,
  );
}

/** A wait that inherits the start's key reads its message by the start's variable. */
export function messageNamesOf({ process, source }: Receiver, alias?: AliasDefinition): Rename {
  const isInherited = alias?.expression.tree.kind === 'null';
  return (name) =>
    name === source?.variable || (isInherited && variablesOf(process).roles.get(name) === START)
      ? 'payload'
      : name;
}

/** Returns the form of the value that an instance registers, with the expressions that set the variables which it reads. */
export function formOfKey({ process, source }: Receiver, expression: CompiledExpression): string {
  const { roles } = variablesOf(process);
  const rename: Rename = (name) =>
    roles.get(name) ?? (name === 'payload' ? roles.get(source?.variable ?? '') : null) ?? name;
  return normalForm(expression, rename) + formOfReads(process, [expression], 0);
}

/** Returns a hash of the expressions that set a variable, or an empty string if there are none. */
export function formOfVariable(process: ProcessDefinition, path: string, depth = 0): string {
  const { roles, setters, forms } = variablesOf(process);
  const expressions = setters.get(path);
  if (expressions === undefined || depth === MAX_DEPTH) return '';
  return getOrAdd(forms, `${depth} ${path}`, () => {
    const own = normalForm(expressions, (name) => roles.get(name) ?? name);
    return sha256(own + formOfReads(process, expressions, depth + 1)).toString('base64url');
  });
}

function formOfReads(
  process: ProcessDefinition,
  expressions: readonly CompiledExpression[],
  depth: number,
): string {
  return readsIn(expressions)
    .map(({ path }) => formOfVariable(process, path.join('.'), depth))
    .join('');
}

interface Variables {
  /** A variable that receives a message is known by that message, whatever its name. */
  readonly roles: Map<string, string>;
  readonly setters: Map<string, CompiledExpression[]>;
  readonly forms: Map<string, string>;
}

/** A key is followed through this many variables, which also ends a cycle. The number is a guess. */
const MAX_DEPTH = 8;
const START = '(start)';
const variables = new WeakMap<ProcessDefinition, Variables>();

function variablesOf(process: ProcessDefinition): Variables {
  return getOrAdd(variables, process, () => {
    const { roles, setters, forms }: Variables = { roles: new Map(), setters: new Map(), forms: new Map() };
    for (const { source, isStart } of receiversOf(process))
      if (source !== null && (isStart || !roles.has(source.variable)))
        roles.set(source.variable, isStart ? START : `(message on ${source.channel})`);
    for (const { path, origin } of [...process.nodes.values()].flatMap((node) => readsAndWrites(node).writes))
      if (origin.kind === 'mapping' || origin.kind === 'script')
        getOrAdd(setters, path.join('.'), () => []).push(origin.expression);
    return { roles, setters, forms };
  });
}
