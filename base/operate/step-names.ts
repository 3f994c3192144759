/**
 * Reads the name by which an operator means a step. An id has neither `/` nor `>`, so the three forms cannot be confused:
 *
 * - `check` is a bare id.
 * - `review/check` is that step in the flow `review`, or in the flow that the step `review` calls, at any depth.
 * - `reviewing > check` lists every calling step from the instance's own process inwards, as `instance list --waits` does.
 */

export interface StepName {
  readonly elementId: string;
  /** The flows or calling steps before the id, the outermost first. */
  readonly qualifiers: readonly string[];
  /** The name has the form with `>`. */
  readonly isExact: boolean;
}

/** The calling steps from the outside inwards, and then the step itself. */
type Steps = readonly { readonly processId: string; readonly elementId: string }[];

/** Whether the text is more than a bare id. */
export function isStepPath(text: string | null | undefined): boolean {
  return /[/>]/.test(text ?? '');
}

export function parseStepName(text: string): StepName {
  const isExact = text.includes('>');
  const parts = isExact ? text.split('>').map((part) => part.trim()) : text.split('/');
  return { elementId: parts.at(-1) ?? '', qualifiers: parts.slice(0, -1), isExact };
}

/** Whether the name fits the position. A bare id fits in every flow. */
export function namesPosition({ elementId, qualifiers, isExact }: StepName, position: Steps): boolean {
  const first = position.length - qualifiers.length;
  if (position.at(-1)?.elementId !== elementId || (isExact && first !== 1)) return false;
  return qualifiers.every(
    (qualifier, index) =>
      position[first + index - 1]?.elementId === qualifier ||
      (!isExact && position[first + index]?.processId === qualifier),
  );
}

/** Returns the name that fits only this position, such as `reviewing > check`. */
export function exactNameOf(position: Steps): string {
  return position.map(({ elementId }) => elementId).join(' > ');
}

/** Returns the name that fits the step in every call of its flow, such as `review/check`. */
export function flowNameOf(position: Steps): string {
  const { processId = '', elementId = '' } = position.at(-1) ?? {};
  return `${processId}/${elementId}`;
}

const MAX_CHOICES = 5;

/** Lists the first few of the names for a message. */
export function choicesText(names: readonly string[]): string {
  return [...new Set(names)]
    .slice(0, MAX_CHOICES)
    .map((name) => `"${name}"`)
    .join(' or ');
}
