/**
 * Assigns ids to the BPMN elements that are generated for a flow.
 *
 * I1 An element that an author could name, such as a join, has an id that depends only on its step. If another step has that id,
 *    this is reported, and nothing is silently renamed.
 * I2 An element that nobody names, such as a sequence flow, takes the next free id.
 */
import type { Finding } from '../../../../base/engine-error.ts';
import { MAX_ID_LENGTH } from '../../../data/xml/schema-values.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import { partsOf } from '../flow-parts.ts';
import type { Flow, Steps } from '../flow.ts';

/** Leaves room for a numeric suffix after the id. */
const MAX_BASE_LENGTH = MAX_ID_LENGTH - 10;

export class BuiltIds {
  readonly #findings: Finding[];
  /** The ids of the flow's own steps, whether written or derived. */
  readonly #given = new Map<string, Written>();
  readonly #generated = new Set<string>();
  /** The last number used for each base id, so that thousands of equal ids need no linear search. */
  readonly #counts = new Map<string, number>();

  constructor(flow: Flow, findings: Finding[]) {
    this.#findings = findings;
    this.#reserve(flow.id);
    flow.starts.forEach(({ id }) => this.#reserve(id));
    this.#reserveAll(flow.steps);
    for (const { id, steps } of flow.handlers ?? []) {
      this.#reserve(id);
      this.#reserveAll(steps);
    }
  }

  /** Returns the id of an element generated for the step `owner`. `what` names it in messages, such as `the join`. */
  of(owner: Written, suffix: string, what: string): string {
    const id = `${owner.text}${suffix}`;
    const given = this.#given.get(id);
    if (given === undefined) {
      // The generated id of a sequence flow may happen to be the same.
      if (this.#generated.has(id)) return this.free(id);
      this.#generated.add(id);
      return id;
    }
    this.#findings.push({
      code: 'SUTRA.FLOWS.ID_TAKEN',
      severity: 'error',
      message: `The id ${shown(id)} is that of ${what} of ${shown(owner.text)}; give the step another one with id.`,
      place: { ...given.place(), elementId: id },
    });
    return this.free(id);
  }

  /** Reserves and returns an unused id: `base`, with a numeric suffix if necessary. */
  free(base: string): string {
    const start = base.slice(0, MAX_BASE_LENGTH).replace(/\p{Surrogate}$/u, '');
    for (let count = (this.#counts.get(start) ?? 0) + 1; ; count += 1) {
      const id = count === 1 ? start : `${start}-${count}`;
      if (!this.#given.has(id) && !this.#generated.has(id)) {
        this.#counts.set(start, count);
        this.#generated.add(id);
        return id;
      }
    }
  }

  /** Records a step's id. Duplicate ids were already reported when the file was read. */
  #reserve(id: Written): void {
    if (!this.#given.has(id.text)) this.#given.set(id.text, id);
  }

  #reserveAll(steps: Steps): void {
    for (const step of steps) {
      this.#reserve(step.id);
      for (const part of partsOf(step)) {
        if (part.id !== null) this.#reserve(part.id);
        this.#reserveAll(part.steps);
      }
    }
  }
}
