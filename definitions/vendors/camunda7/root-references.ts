/**
 * Camunda 7 and its forks use an `errorRef` as the error code when the file has no error with that id.
 *
 * Source: "Error Events" in the user guides of Activiti and its forks. The rule holds for throwing and for catching events.
 * Messages and signals must be declared.
 */
import { writtenAttribute } from '../../data/xml/source-text.ts';
import type { DialectContext } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';

/** Lets an `errorEventDefinition` whose reference is a code refer to an error with that code, which is added. */
export function declareError(context: DialectContext, draft: ElementDraft): void {
  const attribute = draft.attribute('errorRef');
  if (!context.isCamunda7 || attribute === null || attribute.value === '') return;
  const { roots, addedRoots, addedErrors, make } = context;
  // Camunda 7 and its forks resolve no prefixes, but another modeler may have written the reference with one.
  const found = roots.get(attribute.value) ?? roots.get(attribute.value.replace(/^[^:]*:/, ''));
  if (found?.localName === 'error') return;
  const code = writtenAttribute(context.document, draft.base, attribute);
  const isNew = !addedErrors.has(code.text);
  const id = { ...code, text: addedErrors.idOf(code.text) };
  if (isNew) addedRoots.push(make.bpmn('error', code, { id, errorCode: code }));
  if (id.text !== code.text) draft.set(make.attribute('errorRef', id));
}
