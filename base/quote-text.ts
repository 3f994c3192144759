const MAX_TEXT_LENGTH = 60;
/** The longest name of a channel, variable or element. */
const MAX_NAME_LENGTH = 255;

/**
 * Quotes a string for a message: control characters become visible, and a long string is cut and marked. A name, which has
 * no white space, stays whole: its end may be what tells it from others, and the reader may have to type it.
 */
export function quoteText(text: string): string {
  const isWhole = text.length <= MAX_TEXT_LENGTH || (text.length <= MAX_NAME_LENGTH && !/\s/.test(text));
  return JSON.stringify(isWhole ? text : `${text.slice(0, MAX_TEXT_LENGTH)}…`);
}

/** Quotes a word of a command that a person will paste into a shell, if it needs that. */
export function shellWord(text: string): string {
  return /^[\w./:=@,+-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
