/** These names have a meaning of their own in a template. */

/** All visible variables as one context. */
export const ALL_VARIABLES = 'vars';
/** The body of the last message, as text. */
export const SOURCE_TEXT = 'sourceXml';
/** The variable that takes what a task has rendered. */
export const RENDERED_TEXT = 'responseBody';
/** Among the names that a template mentions: its text may hold any part of a value. */
export const ANY_PART = 'any:text';
