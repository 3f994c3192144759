/** Longer texts are no names. */
export const MAX_NAME_LENGTH = 128;

/**
 * An equal text; of a name, the runtime's one copy, as it has of every property's name. What a parser gives is a window
 * on the whole file, or a chain of pieces: maps compare such a key character by character at every turn.
 */
export function interned(text: string): string {
  if (text.length > MAX_NAME_LENGTH) return text;
  const holder = Object.create(null) as Record<string, true>;
  holder[text] = true;
  return Object.keys(holder)[0] ?? text;
}
