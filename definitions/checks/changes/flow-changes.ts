/** Compares the part of a channel's contract that only its flows show: the fields that they need, and their replies. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { anyType } from '../../feel/check/static-type.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { ChannelDefinition, PackageModel } from '../../model/package-model.ts';
import { normalForm } from '../../model/variables/normal-form.ts';
import { expressionsOf } from '../../model/variables/reads-and-writes.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { registeredAliasesOf } from '../lint/registered-aliases.ts';
import { takesMessage } from '../lint/waiting-nodes.ts';
import { neededFields, type Need, type NeededFields, type Sent } from '../nulls/needed-fields.ts';
import { causeInType } from '../nulls/null-search.ts';
import { FirstTurn, type PlacedNode } from '../types/first-turn.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { mismatch, type Mismatch } from './compare-schemas.ts';
import { differences } from './conflict.ts';
import { retypedFields, usesIn } from './field-uses.ts';
import type { Receiver, Route } from './receivers.ts';
import { pathChanges, replyChanges } from './reply-changes.ts';
import { replySchemaChanges } from './reply-schemas.ts';
import { Responses } from './responses.ts';
import { StepConditions } from './step-conditions.ts';

type MayLack = (path: readonly string[]) => boolean;
type Taker = Pick<Receiver, 'process' | 'source'>;
type Change = readonly [
  kind: 'needs' | 'reply' | 'reply-schema' | 'branch' | 'early' | 'slow-reply',
  found: readonly Mismatch[],
];

export class FlowChanges {
  readonly #facts: readonly [before: PackageFacts, after: PackageFacts];
  /** The search for types has its own limit of work. */
  readonly #useFacts: readonly [before: PackageFacts, after: PackageFacts];
  readonly #conditions: StepConditions;
  readonly #firstTurns: readonly [before: FirstTurn, after: FirstTurn];
  #needs: readonly (NeededFields | null)[] | undefined;
  #forms: ReadonlySet<string> | undefined;

  constructor(before: PackageModel, after: PackageModel) {
    this.#facts = [new PackageFacts(before), new PackageFacts(after)];
    this.#useFacts = [new PackageFacts(before), new PackageFacts(after)];
    this.#conditions = new StepConditions(before, after);
    this.#firstTurns = [new FirstTurn(this.#facts[0]), new FirstTurn(this.#facts[1])];
  }

  ofReplies(route: Route): readonly Change[] {
    const [before, after] = this.#facts;
    const [was, is] = [new Responses(before, route.old), new Responses(after, route.next)];
    const found = replyChanges(before, after, was, is);
    const unfit: Change = ['reply-schema', replySchemaChanges(before, after, was, is)];
    if (before.isExhausted || after.isExhausted) return [['reply', this.#tooLarge()]];
    if (found.length > 0) return [['reply', found], unfit];
    const isSlower =
      route.old[0]?.isStart === true && this.#isPutOff([...was.replies.values()], [...is.replies.values()]);
    return [
      unfit,
      ['branch', pathChanges(was, is, this.#conditions)],
      ['slow-reply', differences([isSlower && 'its flow replied at once, and now first waits for a step'])],
    ];
  }

  /** Finds a wait that was open as soon as its instance had started, and now loses a message until it opens, or that queues less. */
  ofEarlyMessages({ old, next }: Route, channel: ChannelDefinition): Change {
    const waitsOf = (receivers: Route['old']) =>
      receivers.filter(({ isStart, node }) => !isStart && takesMessage(node));
    const isLost = waitsOf(next).some((wait) => !getsEarlyMessage(wait, channel));
    const isLater = isLost && this.#isPutOff(waitsOf(old), waitsOf(next));
    const hasChosen = [...old, ...next].some(({ source }) => source?.queue !== undefined);
    const queuesLess =
      hasChosen && waitsOf(old).length > 0 && leastQueueOf(waitsOf(next)) < leastQueueOf(waitsOf(old));
    return [
      'early',
      differences([
        isLater && 'its wait opened with the start, and now opens after a step that waits',
        !isLater && queuesLess && 'its wait now takes fewer of the messages that come while it is closed',
      ]),
    ];
  }

  #isPutOff(olds: readonly PlacedNode[], news: readonly PlacedNode[]): boolean {
    const [before, after] = this.#firstTurns;
    if (!before.reachesAny(olds)) return false;
    if (!after.reachesAny(news)) return true;
    // A further wait, reply or caller may come after a step without delaying the old ones.
    const hasSamePlaces = before.placeCountOf(olds) === after.placeCountOf(news);
    return hasSamePlaces && !before.mayMiss(olds) && after.mayMiss(news);
  }

  /** @param mayLack tells whether an old message may lack the field */
  ofMessage({ old, next }: Route, mayLack: MayLack): readonly Change[] {
    const olds = old.map(({ source }) => source);
    return next.flatMap(({ source }) => {
      const type = source && this.#facts[1].payloads.ofSource(source);
      const isOptional: MayLack = (path) =>
        type !== null && (type.kind === 'any' || causeInType(type, { lack: 'null', path }) !== null);
      return this.ofNeeds(olds, source, (path) => isOptional(path) && mayLack(path));
    });
  }

  /** Compares how two versions of a process use the fields of a message, or of a start by id, which has no source. */
  ofTypes(old: Taker, next: Taker): readonly Mismatch[] {
    if (!this.#hasOtherExpressions()) return [];
    const [before, after] = this.#useFacts;
    const [was, is] = [usesIn(before, old.process, old.source), usesIn(after, next.process, next.source)];
    if (before.isExhausted || after.isExhausted) return this.#tooLarge();
    return retypedFields(was, is, (old.source && before.payloads.ofSource(old.source)) ?? anyType);
  }

  ofNeeds(olds: readonly Sent[], next: Sent, mayLack: MayLack): readonly Change[] {
    const [was, is] = (this.#needs ??= this.#facts.map(({ parts }) => neededFields(parts)));
    if (!was || !is) return [['needs', this.#tooLarge()]];
    const known = byField(olds.flatMap((old) => was.get(old) ?? []));
    const needs = byField((is.get(next) ?? []).filter(({ path }) => mayLack(path)));
    return [...needs].flatMap(([field, steps]): Change[] => {
      const oldSteps = known.get(field);
      if (oldSteps === undefined)
        return [['needs', [mismatch('unknown', `may lack ${quoteText(field)}, which a step now needs`)]]];
      const found = mismatch('invalid', 'may be missing, and is now needed under other conditions', field);
      return this.#conditions.runsBeyond(steps, oldSteps) ? [['branch', [found]]] : [];
    });
  }

  /** A package of any size has no finding while its expressions stay as they are. */
  #tooLarge(): readonly Mismatch[] {
    return this.#hasOtherExpressions()
      ? [mismatch('unknown', 'depends on flows that are too large to follow')]
      : [];
  }

  #hasOtherExpressions(): boolean {
    this.#forms ??= new Set(
      this.#facts.map(({ parts }) => normalForm([...parts.processes.values()].map(expressionsOf))),
    );
    return this.#forms.size > 1;
  }
}

/** An instance queues a message if it has held the key since its start. Otherwise only the channel's buffer can keep it. */
function getsEarlyMessage(
  { process, processes, source, aliases }: Receiver,
  channel: ChannelDefinition,
): boolean {
  if (source?.queue === false) return false;
  if (channel.bufferMs !== undefined) return true;
  if (process.rules.isOfOtherEngine) return false;
  const callers = [...processes.values()].filter((other) => other !== process && calls(other, process));
  const isHeldBy = (holder: ProcessDefinition): boolean =>
    registeredAliasesOf(holder).some(
      ({ alias, isAtStart }) => isAtStart && aliases.some(({ name }) => name === alias.name),
    );
  return isHeldBy(process) || (callers.length > 0 && callers.every(isHeldBy));
}

/** Counts the early messages that the strictest of the waits takes. */
function leastQueueOf(waits: readonly Receiver[]): number {
  return waits.reduce((least, { node, source }) => {
    const staysOpen = 'isInterrupting' in node && !node.isInterrupting;
    if (staysOpen || source?.queue === true) return least;
    return Math.min(least, source?.queue === false ? 0 : 1);
  }, Infinity);
}

function calls({ nodes }: ProcessDefinition, { id }: ProcessDefinition): boolean {
  return [...nodes.values()].some((node) => node.kind === 'callActivity' && calledIdsOf(node).includes(id));
}

function byField(needs: readonly Need[]): ReadonlyMap<string, readonly Need[]> {
  const groups = new Map<string, Need[]>();
  for (const need of needs) getOrAdd(groups, need.path.join('.'), () => []).push(need);
  return groups;
}
