/** Translated expressions share these names of Camunda 7 with the models that hold them. */

/** In a translated expression, the context of all visible variables. It serves names that are computed. */
export const ALL_VARIABLES = 'execution.variables';

export const RESULT_FORMS = ['singleEntry', 'singleResult', 'collectEntries', 'resultList'] as const;

export type ResultForm = (typeof RESULT_FORMS)[number];
