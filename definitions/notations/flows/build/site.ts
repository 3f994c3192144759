/** This file defines the site at which steps are built, the outcome of building one, and the joining of paths. */
import type { XmlElement } from '../../../data/xml/document.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import type { PlaceSource } from '../../../data/xml/translated-document.ts';
import type { Audit, Intended, Step, Steps, Verb } from '../flow.ts';
import { generated, type BuildContext } from './context.ts';
import type { NodeParts, Path, ScopeDraft } from './scope.ts';

export interface Outcome {
  /** This path leads to the next step. It is null if every path has ended. */
  readonly open: Path | null;
  /** Whether a token can end on its way to `open`, so that a join must not count on it. */
  readonly mayEnd: boolean;
}

export interface Site {
  readonly context: BuildContext;
  readonly scope: ScopeDraft;
  /** Builds steps into the scope, and connects the path `from` to the first. */
  readonly steps: (steps: Steps, from: Path) => Outcome;
  /** Opens a new scope for the content of a sub-process. */
  readonly inner: () => Site;
}

export type StepOf<V extends Verb> = Extract<Step, { readonly verb: V }>;
export type StepBuilder<V extends Verb> = (site: Site, step: StepOf<V>, from: Path) => Outcome;

/** An owner is something that the author can find in the file: a step, or a part of one that has an id. */
export interface Owner {
  readonly id: Written;
  readonly name: Written | null;
  readonly place: PlaceSource;
  readonly audit?: Audit;
  readonly intended?: Intended;
}

export type NodeExtras = Pick<NodeParts, 'attributes' | 'extensions' | 'children'>;

/** Describes the flow node that represents a step. */
export function nodeOf(
  { id, name, place, audit, intended }: Owner,
  kind: string,
  extras: NodeExtras = {},
): NodeParts {
  return {
    kind,
    id,
    name,
    place,
    ...(audit === undefined ? {} : { audit }),
    ...(intended && { intended }),
    ...extras,
  };
}

/** Describes an additional flow node of a step. `what` names it in messages, such as `the join`. */
export function addedNode(
  { context }: Site,
  { id, place }: Owner,
  kind: string,
  [suffix, what]: readonly [suffix: string, what: string],
  extras: NodeExtras = {},
): NodeParts {
  return { kind, id: generated(place, context.ids.of(id, suffix, what)), name: null, place, ...extras };
}

/** Adds a single node, after which the path continues. */
export function through(site: Site, node: NodeParts, from: Path): Outcome {
  return { open: site.scope.add(node, [from]), mayEnd: false };
}

/** Joins the open paths after a step. A single path needs no gateway. */
export function joined(site: Site, owner: Owner, kind: string, outcomes: readonly Outcome[]): Path | null {
  const paths = outcomes.flatMap(({ open }) => open ?? []);
  const [first = null, second] = paths;
  return second === undefined
    ? first
    : site.scope.add(addedNode(site, owner, kind, ['-join', 'the join']), paths);
}

/** Builds a sub-process's content: a start event, the steps and an end event. `prefix` goes into the ids of the two events. */
export function insideOf(site: Site, owner: Owner, steps: Steps, prefix = ''): readonly XmlElement[] {
  const inner = site.inner();
  buildInside(inner, owner, steps, prefix);
  return inner.scope.elements();
}

/** Does the same as `insideOf` in a scope that is open already. */
export function buildInside(inner: Site, owner: Owner, steps: Steps, prefix = ''): void {
  const start = addedNode(inner, owner, 'startEvent', [`${prefix}-start`, 'the start']);
  const { open } = inner.steps(steps, inner.scope.add(start, []));
  if (open !== null) {
    inner.scope.add(addedNode(inner, owner, 'endEvent', [`${prefix}-end`, 'the end']), [open]);
  }
}
