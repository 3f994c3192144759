/** Finds a field that a flow now uses as another type. Without a schema, only its uses tell what its senders have in it. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../feel.ts';
import { pathOf } from '../../feel/ast.ts';
import { checkExpression, type Expectation } from '../../feel/check/check-expression.ts';
import {
  anyType,
  listOf,
  mayBe,
  openContext,
  simple,
  type StaticType,
} from '../../feel/check/static-type.ts';
import type { ProcessDefinition, SourceDefinition } from '../../model/model.ts';
import { MESSAGE_NAMES, readsIn } from '../../model/variables/accesses.ts';
import { expressionsOf, readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { MAX_DEPTH, type PackageFacts } from '../types/package-facts.ts';
import { mismatch, type Mismatch } from './compare-schemas.ts';
import { inputOf } from './key-sources.ts';
import { settersOf } from './normal-forms.ts';

type Path = readonly string[];
/** Gives the field of the sender's data that a variable's path holds unchanged, or null. */
type FieldAt = (path: Path) => Path | null;

const JSON_TYPES = {
  number: simple('number'),
  string: simple('string'),
  boolean: simple('boolean'),
  list: listOf(anyType),
  context: openContext,
} as const;
type Kind = keyof typeof JSON_TYPES;
const KINDS = Object.keys(JSON_TYPES) as Kind[];
const CONDITION: Expectation = { what: 'the condition', kinds: ['boolean'], wanted: 'a boolean' };

/** Maps each field to the kinds of value that each of its uses takes. A use that takes all kinds is left out. */
type FieldUses = Map<string, (readonly Kind[])[]>;

const writtenNames = new WeakMap<ProcessDefinition, ReadonlySet<string | undefined>>();

/** @param source is null for a start by id, whose fields are variables, as those of a merged message are */
export function sentFieldsOf(process: ProcessDefinition, source: SourceDefinition | null): FieldAt {
  if (source?.mergesPayload === false) return ([name, ...rest]) => (name === source.variable ? rest : null);
  const written = getOrAdd(writtenNames, process, () => {
    const writes = [...process.nodes.values()].flatMap((node) => readsAndWrites(node).writes);
    return new Set([...MESSAGE_NAMES, ...writes.map(({ path }) => path[0])]);
  });
  return (path) => (written.has(path[0] ?? '') ? null : path);
}

export function usesIn(
  facts: PackageFacts,
  process: ProcessDefinition,
  source: SourceDefinition | null,
): FieldUses {
  const uses: FieldUses = new Map();
  const isExhausted = (): boolean => facts.isExhausted;
  const visit = (
    current: ProcessDefinition,
    inputAt: FieldAt,
    callers: readonly ProcessDefinition[],
  ): void => {
    facts.spend(current.nodes.size);
    if (isExhausted() || callers.includes(current) || callers.length > MAX_DEPTH) return;
    const fieldAt = (path: Path): Path | null => copiedField(current, path, inputAt);
    const conditions = new Set([...current.flows.values()].map(({ condition }) => condition));
    for (const expression of expressionsOf(current))
      for (const { path } of readsIn(expression)) {
        const field = fieldAt(path)?.join('.');
        if (field === undefined || isExhausted()) continue;
        facts.spend(expression.text.length / 10);
        const kinds = kindsTaken(expression, path, conditions.has(expression) ? CONDITION : null);
        if (kinds.length > 0 && kinds.length < KINDS.length) getOrAdd(uses, field, () => []).push(kinds);
      }
    for (const call of current.nodes.values()) {
      if (call.kind !== 'callActivity') continue;
      const called = facts.calledBy(call);
      const passedAt: FieldAt = ([name = '', ...rest]) => {
        const given = inputOf(call, name);
        const path = given === 'same' ? [name] : given && pathOf(given.tree);
        return path && fieldAt([...path, ...rest]);
      };
      if (called !== undefined) visit(called, passedAt, [...callers, current]);
    }
  };
  visit(process, sentFieldsOf(process, source), []);
  return uses;
}

/** @param sentType the type that an old schema has ensured */
export function retypedFields(old: FieldUses, next: FieldUses, sentType: StaticType): readonly Mismatch[] {
  return [...next].flatMap(([field, uses]) => {
    const type = (field === '' ? [] : field.split('.')).reduce(entryOf, sentType);
    const olds = (old.get(field) ?? []).map((kinds) => kinds.filter((kind) => mayBe(type, kind)));
    // Uses that share no kind stand on different branches, so each has its own senders.
    const shared = olds[0]?.filter((kind) => olds.every((kinds) => kinds.includes(kind))) ?? [];
    const sent = shared.length > 0 ? [shared] : olds;
    const narrower = uses.find((use) => !sent.some((kinds) => kinds.every((kind) => use.includes(kind))));
    if (narrower === undefined || sent.length === 0) return [];
    const [was, is] = [[...new Set(sent.flat())].join(' or '), narrower.join(' or ')];
    return mismatch('invalid', `was used as a ${was}, and is now used as a ${is}`, field);
  });
}

function entryOf(type: StaticType, name: string): StaticType {
  return (type.kind === 'context' ? type.entries.get(name) : undefined) ?? anyType;
}

/** Follows `set: { a: =order.a }` back to the sender's data. */
function copiedField(process: ProcessDefinition, first: Path, inputAt: FieldAt): Path | null {
  let path: Path | null = first;
  for (let depth = 0; path !== null && depth <= MAX_DEPTH; depth += 1) {
    const [setter, second] = settersOf(process, path);
    if (setter === undefined) return inputAt(path);
    path = second === undefined ? pathOf(setter.tree) : null;
  }
  return null;
}

function kindsTaken({ tree, text }: CompiledExpression, path: Path, expected: Expectation | null): Kind[] {
  // The checker does not follow a test of the type.
  if (text.includes('instance of')) return KINDS;
  const [variable = '', ...fields] = path;
  const errorCountFor = (leaf: StaticType): number => {
    const type = fields.reduceRight(
      (inner, name): StaticType => ({ ...openContext, entries: new Map([[name, inner]]) }),
      leaf,
    );
    const scope = { names: new Map([[variable, type]]), unknownNames: 'nothing' } as const;
    return checkExpression(tree, scope, expected).findings.filter(({ severity }) => severity === 'error')
      .length;
  };
  const usual = errorCountFor(anyType);
  return KINDS.filter((kind) => errorCountFor(JSON_TYPES[kind]) <= usual);
}
