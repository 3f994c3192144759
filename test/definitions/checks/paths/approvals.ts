/** User tasks that approve something, as steps of a flow and in BPMN. */
export const formOf = (properties, required = Object.keys(properties)) => ({
  'forms/verdict.json': JSON.stringify({ type: 'object', required, properties }),
});
export const FORM = formOf({ approved: { type: 'boolean' } });

export const ask = (id, output) =>
  `{ id: ${id}, user-task: Approve, candidate-groups: leads, form: verdict${output ? `, output: ${output}` : ''} }`;

export const APPROVAL =
  '<userTask id="ask"><extensionElements><q:userTask candidateGroups="leads"/></extensionElements></userTask>';
