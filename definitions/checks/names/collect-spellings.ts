import type { Place } from '../../../base/engine-error.ts';
/** Collects the names and words that the author of a process has chosen, each under its topic. */
import { capitalized } from '../../../base/quote-text.ts';
import { isContext, type Value } from '../../data/values/value.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import { anyType, choicesOf, elementsOf, type StaticType } from '../../feel/check/static-type.ts';
import type { FlowNode } from '../../model/model.ts';
import { registeredAliasesOf } from '../lint/registered-aliases.ts';
import { pathOf } from '../nulls/guards.ts';
import type { VariableTypes } from '../types/variable-types.ts';
import type { PlacedReads } from './placed-reads.ts';
import { requestsOf } from './requests.ts';
import { keysOf, valuesAt, type Sample } from './samples.ts';
import type { Spellings } from './spellings.ts';

/** Codes and words share a topic, because a handler may put a code into a variable. */
const WORDS = 'words';
const WORD = /^\p{L}[\p{L}\d_.-]{0,63}$/u;
/** No author writes a longer path. */
const MAX_FIELDS = 20;
/** Schemas may contain themselves, so enumerations are looked for only this deep. */
const MAX_DEPTH = 3;

/** The values of the variable `validation`, which the engine sets for a message with validators. */
const VALIDATIONS: readonly Value[] = [
  { outcome: 'OK', tier: 'n/a', issues: [], firstIssue: '', firstReasonCode: '' },
  { outcome: 'SOFT_ERRORS', tier: 'content' },
  { outcome: 'FATAL', tier: 'structural' },
];

export function confirmSamples(spellings: Spellings, samples: readonly Sample[]): void {
  for (const { kind, owner, value } of samples) {
    spellings.confirm(WORDS, stringsIn(value));
    if (kind === 'sent') spellings.confirm(`channel ${owner}`, keysOf([value]));
  }
}

function stringsIn(value: Value): readonly string[] {
  if (typeof value === 'string') return [value];
  return isContext(value) || Array.isArray(value) ? Object.values<Value>(value).flatMap(stringsIn) : [];
}

export class SpellingCollector {
  readonly #spellings: Spellings;
  readonly #types: VariableTypes;
  readonly #sampled: Map<string, readonly Value[]>;
  /** The keys of the contexts in each expression belong to this topic. */
  readonly #topics = new Map<CompiledExpression, string>();
  /** The value of each expression gets this name. */
  readonly #targets = new Map<Expression, string>();

  constructor(spellings: Spellings, types: VariableTypes, sampled: ReadonlyMap<string, readonly Value[]>) {
    this.#spellings = spellings;
    this.#types = types;
    this.#sampled = new Map(sampled);
  }

  collect(reads: readonly PlacedReads[], samples: readonly Sample[]): void {
    for (const { kind, value } of samples)
      if (kind === 'variables') this.#spellings.confirm(this.#topicOf([]), keysOf([value]));
    const { process } = this.#types.graph;
    for (const name of process.variables.keys()) this.#spellings.mention(this.#topicOf([]), name);
    for (const { alias } of registeredAliasesOf(process)) {
      const { name, place, expression } = alias;
      this.#spellings.add({ what: 'alias', name, topic: 'aliases', place });
      this.#targets.set(expression.tree, name);
    }
    for (const node of process.nodes.values()) {
      this.#addWrites(node);
      this.#addRequests(node);
      const { place } = node;
      for (const name of codesOf(node)) this.#spellings.add({ what: 'code', name, topic: WORDS, place });
      for (const name of groupsOf(node)) this.#spellings.add({ what: 'group', name, topic: WORDS, place });
    }
    for (const read of reads) {
      const { expression, paths, place } = read;
      for (const path of paths) this.#addRead(path, read);
      // The tree of a template or of another engine's language has strings that the author did not write.
      if (expression.templateReads === undefined && expression.dialect === 'standard')
        this.#addLiterals(expression.tree, this.#topics.get(expression) ?? null, place);
    }
  }

  #topicOf(path: readonly string[]): string {
    return JSON.stringify([this.#types.graph.process.id, ...path]);
  }

  #addWrites({ id, place }: FlowNode): void {
    for (const { path, origin } of this.#types.graph.at(id).writes) {
      const name = path.at(-1);
      if (name === undefined) continue;
      const what = path.length === 1 ? 'variable' : 'field';
      this.#spellings.add({ what, name, topic: this.#topicOf(path.slice(0, -1)), place });
      if (origin.kind === 'mapping' || origin.kind === 'script') {
        this.#topics.set(origin.expression, this.#topicOf(path));
        this.#targets.set(origin.expression.tree, name);
      } else if (name === 'validation' && origin.kind === 'unknown') {
        this.#sampled.set(name, VALIDATIONS);
        this.#spellings.confirm(WORDS, stringsIn(VALIDATIONS));
      }
    }
  }

  #addRequests(node: FlowNode): void {
    for (const { channel, fields } of requestsOf(node)) {
      if (typeof fields === 'string') continue;
      const wanted = this.#types.facts.typeOfRequest(channel);
      this.#confirmType(`channel ${channel}`, wanted);
      this.#confirmChoices(wanted, 0);
      this.#addKeys(fields, `channel ${channel}`, node.place);
    }
  }

  #addKeys(entries: ReadonlyMap<string, Expression>, topic: string, place: Place): void {
    for (const [name, value] of entries) {
      this.#spellings.add({ what: 'field', name, topic, place, related: namesFor(value), siblings: entries });
      this.#targets.set(value, name);
    }
  }

  #addRead([variable = '', ...fields]: readonly string[], { expression, site, place }: PlacedReads): void {
    this.#spellings.mention(this.#topicOf([]), variable);
    const known = this.#types.lookUp(variable, site);
    let type = typeof known === 'string' ? anyType : elementsOf(known.type);
    const target = this.#targets.get(expression.tree);
    for (const [index, name] of fields.slice(0, MAX_FIELDS).entries()) {
      const outer = fields.slice(0, index);
      const topic = this.#topicOf([variable, ...outer]);
      this.#spellings.confirm(topic, keysOf(valuesAt(this.#sampled.get(variable) ?? [], outer)));
      if (typeof known !== 'string' && known.isDeclared) this.#confirmType(topic, type);
      this.#spellings.add({
        what: 'field',
        name,
        topic,
        place,
        related: target === undefined ? [] : [target],
      });
      type = type.kind === 'context' ? elementsOf(type.entries.get(name) ?? anyType) : anyType;
    }
    this.#confirmChoices(type, MAX_DEPTH);
  }

  #confirmType(topic: string, type: StaticType): void {
    if (type.kind !== 'context') return;
    this.#types.facts.spend(type.entries.size);
    this.#spellings.confirm(topic, type.entries.keys());
  }

  #confirmChoices(type: StaticType, depth: number): void {
    const { facts } = this.#types;
    if (facts.isExhausted) return;
    const choices = choicesOf(type) ?? [];
    facts.spend(1 + choices.length);
    this.#spellings.confirm(WORDS, choices.map(String));
    if (type.kind !== 'context' || depth >= MAX_DEPTH) return;
    for (const entry of type.entries.values()) this.#confirmChoices(elementsOf(entry), depth + 1);
  }

  #addLiterals(node: Expression, topic: string | null, place: Place, related: readonly string[] = []): void {
    if (node.kind === 'string' && WORD.test(node.value))
      this.#spellings.add({ what: 'word', name: node.value, topic: WORDS, place, related });
    if (node.kind === 'context' && topic !== null)
      this.#addKeys(new Map(node.entries.map(({ key, value }) => [key.name, value])), topic, place);
    const children = childExpressions(node);
    const isTest = node.kind === 'comparison' || node.kind === 'in';
    const compared = isTest ? children.flatMap((child) => this.#wordsOf(child)) : [];
    for (const child of children)
      this.#addLiterals(
        child,
        node.kind === 'context' ? null : topic,
        place,
        node.kind === 'list' ? related : compared,
      );
  }

  /** Lists the words that a variable or a field is known to hold. */
  #wordsOf(node: Expression): readonly string[] {
    const [variable = '', ...fields] = pathOf(node, '');
    return valuesAt(this.#sampled.get(variable) ?? [], fields).filter((value) => typeof value === 'string');
  }
}

/** An author usually calls the value of `order.id` either `id` or `orderId`. */
function namesFor(value: Expression): readonly string[] {
  if (value.kind === 'name') return [value.name];
  if (value.kind !== 'path') return [];
  const { name } = value.property;
  const [owner = ''] = namesFor(value.source);
  return [name, owner + capitalized(name)];
}

function codesOf(node: FlowNode): readonly string[] {
  const results = node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent' ? node.results : [];
  return [...results, ...('triggers' in node ? node.triggers : [])].flatMap((event) => {
    if (event.kind === 'error') return event.errorCode ?? [];
    if (event.kind === 'escalation') return event.escalationCode ?? [];
    return event.kind === 'signal' ? event.name : [];
  });
}

function groupsOf(node: FlowNode): readonly string[] {
  const settings = node.kind === 'userTask' ? (node.details?.settings ?? []) : [];
  const groups = settings.find(([name]) => name === 'candidateGroups')?.[1];
  return typeof groups === 'string' ? groups.split(',').map((group) => group.trim()) : [];
}
