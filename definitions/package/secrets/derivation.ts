/**
 * Follows the secrets of a package through its processes, by the rules by which an instance marks its values (engine/core/secrets).
 *
 * D1 Traces belong to the names of a process, whatever the scope or the order of the steps, and they only grow.
 * D2 A rule is applied again when something that it has read gets a further trace.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { ALL_VARIABLES } from '../../feel/camunda/names.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import { isDeclaredIn } from '../../model/variables/declarations.ts';
import type { TraceReader } from './expression-traces.ts';
import {
  atMost,
  distinct,
  flat,
  inField,
  LIKELY,
  POSSIBLE,
  showing,
  through,
  traceOf,
  under,
  VISIBLE,
  type Traces,
} from './traces.ts';

/** A loop may nest a value in itself without end. A value with more traces than this, which is a guess, counts as a whole. */
const MAX_TRACES = 64;

type Rule = () => void;

/** Holds the traces of the variables, stores, channels and signals of a package. */
export class Derivation {
  readonly names: ReadonlySet<string>;
  readonly #traces = new Map<string, Traces>();
  readonly #readers = new Map<string, Set<Rule>>();
  readonly #variables = new Map<ProcessDefinition, ProcessVariables>();
  readonly #pending = new Set<Rule>();
  #current: Rule | null = null;

  constructor(names: readonly string[]) {
    this.names = new Set(names);
  }

  /** Applies the rules until none of them adds a trace. */
  settle(rules: readonly Rule[]): void {
    for (const rule of rules) this.#pending.add(rule);
    // A set's iterator also visits what is added meanwhile.
    for (const rule of this.#pending) {
      this.#pending.delete(rule);
      this.#current = rule;
      rule();
    }
    this.#current = null;
  }

  read(holder: string): Traces {
    if (this.#current !== null) getOrAdd(this.#readers, holder, () => new Set()).add(this.#current);
    return this.#traces.get(holder) ?? [];
  }

  add(holder: string, traces: Traces): void {
    if (traces.length === 0) return;
    const old = this.#traces.get(holder) ?? [];
    const exact = distinct([...old, ...traces]);
    if (exact.length === old.length) return;
    const all = exact.length > MAX_TRACES ? distinct([...old, ...atMost(LIKELY, flat(traces))]) : exact;
    if (all.length === old.length) return;
    this.#traces.set(holder, all);
    this.wake(holder);
  }

  /** Applies the rules again that have read the holder. */
  wake(holder: string): void {
    for (const rule of this.#readers.get(holder) ?? []) this.#pending.add(rule);
  }

  variablesOf(process: ProcessDefinition): ProcessVariables {
    return getOrAdd(this.#variables, process, () => new ProcessVariables(this, process));
  }
}

export class ProcessVariables implements TraceReader {
  readonly names: ReadonlySet<string>;
  /** These variables are declared sensitive, or have got a trace by their names. */
  readonly written: Set<string>;
  readonly #derivation: Derivation;
  readonly #process: ProcessDefinition;

  constructor(derivation: Derivation, process: ProcessDefinition) {
    this.names = derivation.names;
    this.#derivation = derivation;
    this.#process = process;
    this.written = new Set([...this.names].filter((name) => isDeclaredIn(process, name)));
  }

  read(name: string): Traces {
    if (name === ALL_VARIABLES) return this.readAll();
    const own = this.names.has(name)
      ? [traceOf(name, VISIBLE)]
      : [...this.#derivation.read(this.#holder(name)), ...inField(this.#merged(), name)];
    const { isSensitive, shows = [] } = this.#process.visibility?.get(name) ?? {};
    return showing(own, isSensitive === false ? [[]] : shows.map((path) => path.split('.')));
  }

  /** Returns the traces of a context whose fields are all the variables. */
  readAll(): Traces {
    this.#derivation.read(this.#holder(null, 'names'));
    return [...[...this.written].flatMap((name) => under([name], this.read(name))), ...this.#merged()];
  }

  /** With an empty path, the fields of the value become variables. */
  write(path: readonly string[], traces: Traces): void {
    for (const trace of under(path, traces)) {
      const [name, ...at] = trace.at;
      if (name === undefined) this.#derivation.add(this.#holder(null), atMost(POSSIBLE, [trace]));
      else {
        if (!this.written.has(name)) this.#derivation.wake(this.#holder(null, 'names'));
        this.written.add(name);
        this.#derivation.add(this.#holder(name), through(quoteText(name), [{ ...trace, at }]));
      }
    }
  }

  /** A value whose fields the model does not name has been merged into the variables. */
  #merged(): Traces {
    return this.#derivation.read(this.#holder(null));
  }

  #holder(name: string | null, kind = 'variable'): string {
    return JSON.stringify([kind, this.#process.id, name]);
  }
}
