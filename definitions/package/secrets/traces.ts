/** A trace says that a secret reaches a part of a value. It is what the model alone tells of a mark (engine/core/secrets/mark.ts). */

type Path = readonly string[];

/** The secret arrives only with certain data: a callback repeats it, or an answer is merged under a name that the model reads. */
export const POSSIBLE = 0;
/** The model does what would carry a secret, as `string(order)` does if the order has a card. */
export const LIKELY = 1;
/** The model names each step of the way. */
export const VISIBLE = 2;

export type Certainty = typeof POSSIBLE | typeof LIKELY | typeof VISIBLE;

export interface Trace {
  /** The declared name, or `REDACTED`. */
  readonly secret: string;
  readonly certainty: Certainty;
  /** The secret reaches the field at this path. A list has the traces of its items. */
  readonly at: Path;
  /** The author shows these paths inside that field. An empty path shows all of it. */
  readonly shown: readonly Path[];
  /** The secret has last passed through this variable, store or call. */
  readonly way: Way | null;
}

export interface Way {
  readonly label: string;
  readonly before: Way | null;
}

export type Traces = readonly Trace[];

export function traceOf(secret: string, certainty: Certainty): Trace {
  return { secret, certainty, at: [], shown: [], way: null };
}

export function isHidden({ shown }: Trace): boolean {
  return shown.every((path) => path.length > 0);
}

export function inField(traces: Traces, key: string): Traces {
  return traces.flatMap((trace) => {
    if (trace.at.length > 0) return trace.at[0] === key ? { ...trace, at: trace.at.slice(1) } : [];
    const shown = trace.shown.filter(([first = key]) => first === key).map((path) => path.slice(1));
    return { ...trace, shown };
  });
}

/** Returns the traces of a context that has the value at the path. */
export function under(path: Path, traces: Traces): Traces {
  return traces.map((trace) => ({ ...trace, at: [...path, ...trace.at] }));
}

/** Returns the traces of something that is computed from all of the value. */
export function flat(traces: Traces): Traces {
  return distinct(traces.map((trace) => ({ ...trace, at: [], shown: isHidden(trace) ? [] : [[]] })));
}

/** Returns the traces of the answer to a request. A value that is shown counts too, because its receiver can look the secret up. */
export function answerTo(traces: Traces, label: string): Traces {
  return through(label, distinct(traces.map((trace) => ({ ...trace, at: [], shown: [] }))));
}

export function showing(traces: Traces, paths: readonly Path[]): Traces {
  if (paths.length === 0) return traces;
  return traces.map((trace) => {
    const { at } = trace;
    const inside = paths.filter((path) => path.every((key, depth) => key === (at[depth] ?? key)));
    const all = [...trace.shown, ...inside.map((path) => path.slice(at.length))];
    return { ...trace, shown: [...new Map(all.map((path) => [path.join('.'), path])).values()] };
  });
}

export function atMost(certainty: Certainty, traces: Traces): Traces {
  return traces.map((trace) => (trace.certainty > certainty ? { ...trace, certainty } : trace));
}

export function through(label: string, traces: Traces): Traces {
  return traces.map((trace) =>
    trace.way?.label === label ? trace : { ...trace, way: { label, before: trace.way } },
  );
}

/** Keeps the first of the traces that differ only in their secret and their way. */
export function distinct(traces: Traces): Traces {
  const seen = new Set<string>();
  return traces.filter(({ certainty, at, shown }) => {
    const key = JSON.stringify([certainty, at, shown]);
    return !seen.has(key) && seen.add(key);
  });
}

/** Returns the most certain trace that hides something, if it is certain enough. */
export function hidingTrace(traces: Traces, least: Certainty): Trace | undefined {
  const hiding = traces.filter((trace) => trace.certainty >= least && isHidden(trace));
  return hiding.toSorted((one, other) => other.certainty - one.certainty)[0];
}
