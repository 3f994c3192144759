/** Assigns ids to the steps of a parsed flow, and reports duplicates. */
import { MAX_ID_LENGTH } from '../../../data/xml/schema-values.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import type { YamlFile } from '../../yaml/reader.ts';
import type { Flow, Handler, SetStep, Step, Steps, TryStep } from '../flow.ts';
import {
  bareEndIds,
  derivedAlternativeId,
  derivedHandlerId,
  derivedId,
  derivedStartId,
  derivedUpdateId,
  EXIT_VERBS,
  isExit,
  PendingId,
} from '../step-ids.ts';
import { isOpen } from './reach.ts';

/** Sets every pending id of `flow`. */
export function assignIds(flow: Flow, file: YamlFile): void {
  const ids = new AssignedIds(file);
  ids.assign(flow.id, '', 'the process');
  const isOnly = flow.starts.length === 1;
  flow.starts.forEach((start) => ids.assign(start.id, derivedStartId(start, isOnly), 'the start'));
  ids.assignAll(flow.steps);
  flow.handlers?.forEach((handler) => ids.assignHandler(null, handler));
  ids.assignSets();
  // If the last step can continue, the flow adds a final end event, which takes the id `end`.
  ids.assignEnds(isOpen(flow.steps));
}

class AssignedIds {
  readonly #file: YamlFile;
  /** Maps each assigned id to a description of its owner, for error messages. */
  readonly #owners = new Map<string, string>();
  /** The last number that an error message suggested for each duplicate id. */
  readonly #numbers = new Map<string, number>();
  readonly #sets: { readonly id: PendingId; readonly step: SetStep }[] = [];
  readonly #bareEnds: { readonly id: PendingId; readonly verb: string }[] = [];

  constructor(file: YamlFile) {
    this.#file = file;
  }

  assignAll(steps: Steps): void {
    steps.forEach((step) => this.#assignStep(step));
  }

  #assignStep(step: Step): void {
    if (step.verb === 'try' && step.isImplicit === true) {
      this.#assignImplicit(step);
      return;
    }
    if (isExit(step) && step.name === null && step.id instanceof PendingId)
      this.#bareEnds.push({ id: step.id, verb: step.verb });
    else if (step.verb === 'set' && step.name === null && step.id instanceof PendingId)
      this.#sets.push({ id: step.id, step });
    else this.assign(step.id, derivedId(step));
    switch (step.verb) {
      case 'wait-first':
        for (const alternative of step.alternatives) {
          this.assign(alternative.id, derivedAlternativeId(alternative));
          this.assignAll(alternative.steps);
        }
        break;
      case 'choose':
        step.cases.forEach(({ steps }) => this.assignAll(steps));
        this.assignAll(step.otherwise ?? []);
        break;
      case 'parallel':
        step.branches.forEach(({ steps }) => this.assignAll(steps));
        break;
      case 'for-each':
      case 'repeat':
        this.assignAll(step.steps);
        break;
      case 'try':
        this.assignAll(step.steps);
        step.handlers.forEach((handler) => this.assignHandler(step.id.text, handler));
        this.assignAll(step.compensation?.steps ?? []);
        break;
      default:
    }
  }

  /** The step keeps the id that it has without `compensate`, and the `try` around it is named after it. */
  #assignImplicit({ id, steps, compensation }: TryStep): void {
    const { errorCount } = this.#file;
    for (const step of steps) this.assign(step.id, derivedId(step));
    if (this.#file.errorCount === errorCount) this.assign(id, `${steps[0]?.id.text ?? ''}-try`);
    this.assignAll(compensation?.steps ?? []);
  }

  assignHandler(tryId: string | null, handler: Handler): void {
    this.assign(handler.id, derivedHandlerId(tryId, handler));
    this.assignAll(handler.steps);
  }

  /** A further `set` of the same variable is told apart by its value, and then by a number. */
  assignSets(): void {
    const further = [];
    for (const { id, step } of this.#sets) {
      if (this.#owners.has(derivedId(step))) further.push({ id, step });
      else this.assign(id, derivedId(step));
    }
    for (const { id, step } of further) {
      const derived = derivedUpdateId(step);
      this.assign(id, this.#owners.has(derived) ? this.#proposed(derived) : derived);
    }
  }

  /** Numbers the bare `end` steps with the unused ids. @param hasFinalEnd whether the flow's own final end takes the id `end` */
  assignEnds(hasFinalEnd: boolean): void {
    if (hasFinalEnd) this.#owners.set('end', 'the last end');
    for (const verb of EXIT_VERBS) {
      const ids = bareEndIds(this.#owners, verb);
      for (const bare of this.#bareEnds) if (bare.verb === verb) bare.id.text = ids.next().value;
    }
  }

  assign(id: Written, derived: string, owner?: string): void {
    if (id instanceof PendingId) id.text = derived;
    const { text } = id;
    const place = id.place();
    const first = this.#owners.get(text);
    if (first === undefined) {
      if (text.length <= MAX_ID_LENGTH)
        this.#owners.set(text, owner ?? `the step in line ${place.line ?? 1}`);
      else {
        const message = `the id that is made for this step has ${text.length} characters, the limit is ${MAX_ID_LENGTH}; give it one with id`;
        this.#file.error('SUTRA.FLOWS.ID_NEEDED', message, place);
      }
      return;
    }
    if (id instanceof PendingId) {
      const message = `this step would have the id ${shown(text)}, as ${first} has; give one of the two an id of its own, as id: ${this.#proposed(text)}`;
      this.#file.error('SUTRA.FLOWS.ID_NEEDED', message, place);
    } else {
      const message = `${first} has the id ${shown(text)} already; choose another`;
      this.#file.error('SUTRA.FLOWS.ID_TAKEN', message, place);
    }
  }

  #proposed(text: string): string {
    let number = (this.#numbers.get(text) ?? 1) + 1;
    while (this.#owners.has(`${text}-${number}`)) number += 1;
    this.#numbers.set(text, number);
    return `${text}-${number}`;
  }
}
