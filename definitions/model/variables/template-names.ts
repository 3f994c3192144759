/** These names have a meaning of their own in a template. */

/** All visible variables as one context. */
export const ALL_VARIABLES = 'vars';
/** The body of the last message, as text. */
export const SOURCE_TEXT = 'sourceXml';
/** This variable receives the text that a task has rendered. */
export const RENDERED_TEXT = 'responseBody';
/** This marker among a template's names says that its output may contain any part of a value. */
export const ANY_PART = 'any:text';
/** This marker says that a template may take a field out of an object without its key, as `get entries` does. */
export const UNNAMED_FIELD = '#each';
/** The parameter of a block has this path if a helper has computed it. No variable has such a name. */
export const UNKNOWN_PATH: readonly string[] = ['#'];
