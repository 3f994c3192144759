/** These names have a meaning of their own in a template. */

/** All visible variables as one context. */
export const ALL_VARIABLES = 'vars';
/** The body of the last message, as text. */
export const SOURCE_TEXT = 'sourceXml';
/** This variable receives the text that a task has rendered. */
export const RENDERED_TEXT = 'responseBody';
/** This marker among a template's names says that its output may contain a field that it does not name. */
export const ANY_PART = 'any:text';
