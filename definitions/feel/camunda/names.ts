/** Defines the Camunda 7 names that both the JUEL translator and the compiled models use. */

/** The name under which translated JUEL finds all visible variables as a context, to look up a computed variable name. */
export const ALL_VARIABLES = 'execution.variables';

export const RESULT_FORMS = ['singleEntry', 'singleResult', 'collectEntries', 'resultList'] as const;

export type ResultForm = (typeof RESULT_FORMS)[number];
