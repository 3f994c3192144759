/** Warns where an element of a Camunda file runs here, but can take another path or give another value than there. */
import { attributeOf, type XmlElement } from '../data/xml/document.ts';
import { shown } from '../data/xml/shown.ts';
import { filled, type Written } from '../data/xml/source-text.ts';
import { bpmnChildren } from '../notations/bpmn/read/context.ts';
import { warnOfDifference, type DialectContext, labelOf, textAt } from './dialect-context.ts';
import { isJuel } from './juel/written.ts';
import {
  camundaAttribute,
  camundaElements,
  ownAttribute,
  ownChildren,
  zeebeElement,
} from './vendor-settings.ts';

type Difference = readonly [at: Written | null, message: string];
type Check = (context: DialectContext, element: XmlElement) => readonly Difference[];

const CAMUNDA7: readonly Check[] = [formValues, repeatedCondition, dottedParameters, cycleEnd];
const CAMUNDA8: readonly Check[] = [adHocVariables, noRetries, inboundConnector, userTaskJob];

export function warnOfKnownDifferences(context: DialectContext, element: XmlElement): void {
  for (const check of [...(context.isCamunda7 ? CAMUNDA7 : []), ...(context.isCamunda8 ? CAMUNDA8 : [])]) {
    for (const [at, message] of check(context, element)) {
      if (at !== null) warnOfDifference(context, at, message);
    }
  }
  const priority = context.isCamunda7 ? camundaAttribute(context, element, 'jobPriority') : null;
  if (priority === null || !isJuel(priority.text)) return;
  const message = `the jobPriority of ${labelOf(element)} is not evaluated; Camunda 7 fails to create a job if it gives no whole number`;
  warnOfDifference(context, priority, message);
}

/** Camunda 7 sets these variables when a form is submitted or a user starts the process. */
function formValues(context: DialectContext, element: XmlElement): readonly Difference[] {
  const forms = camundaElements(element, 'formData');
  const fields = [
    ...forms.flatMap((form) => ownChildren(form, 'formField')),
    ...camundaElements(element, 'formProperty'),
  ];
  const defaults = fields.map((field): Difference => {
    const value = ownAttribute(context, field, 'defaultValue') ?? ownAttribute(context, field, 'default');
    return [filled(value), `the default value of ${labelOf(field)} is not applied; send the variable`];
  });
  const keys = forms.map((form): Difference => {
    const message = 'this form field does not become the business key; send the key with the start';
    return [filled(ownAttribute(context, form, 'businessKey')), message];
  });
  const initiator = filled(camundaAttribute(context, element, 'initiator'));
  return [...defaults, ...keys, [initiator, 'the initiator is not set; send this variable with the start']];
}

function repeatedCondition(context: DialectContext, element: XmlElement): readonly Difference[] {
  if (context.isCamunda7Proper || context.rules.checksConditionsAtEachUpdate) return [];
  if (!['cancelActivity', 'isInterrupting'].some((name) => attributeOf(element, name) === 'false')) return [];
  return bpmnChildren(element, 'conditionalEventDefinition').map((definition) => [
    textAt(context, definition, ''),
    `${labelOf(element)} fires only when its condition turns from false to true; Camunda 7 fires it at every change of a variable while the condition holds`,
  ]);
}

function cycleEnd(context: DialectContext, element: XmlElement): readonly Difference[] {
  return bpmnChildren(element, 'timeCycle')
    .filter(({ text }) => /^\s*R\d*\/P[^/]*\/./.test(text))
    .map((cycle) => [
      textAt(context, cycle, ''),
      'the times of this cycle are counted back from its end, as in Camunda 7; Activiti and Flowable count them from when the timer begins',
    ]);
}

function dottedParameters(context: DialectContext, element: XmlElement): readonly Difference[] {
  return camundaElements(element, 'inputOutput')
    .flatMap(({ children }) => children.flatMap((child) => ownAttribute(context, child, 'name') ?? []))
    .filter(({ text }) => text.includes('.'))
    .map((name) => [
      name,
      `${shown(name.text)} sets a property of a variable; Camunda 7 sets a variable with the dot in its name`,
    ]);
}

function adHocVariables(context: DialectContext, element: XmlElement): readonly Difference[] {
  if (element.localName !== 'adHocSubProcess') return [];
  const message = `variables that the activities of ${labelOf(element)} set are visible outside it, and adHocSubProcessElements does not exist; Camunda 8 keeps them inside`;
  return [[textAt(context, element, ''), message]];
}

function noRetries(context: DialectContext, element: XmlElement): readonly Difference[] {
  const definition = zeebeElement(element, 'taskDefinition');
  const retries = definition === null ? null : ownAttribute(context, definition, 'retries');
  return retries?.text.trim() === '0' ? [[retries, 'a job with 0 retries reaches its worker with 1']] : [];
}

function inboundConnector(context: DialectContext, element: XmlElement): readonly Difference[] {
  return (zeebeElement(element, 'properties')?.children ?? [])
    .filter((property) => attributeOf(property, 'name') === 'inbound.type')
    .map((property) => [
      textAt(context, property, ''),
      `the inbound connector of ${labelOf(element)} is not run; start the process or publish the message through the API`,
    ]);
}

/** Without `zeebe:userTask`, Camunda 8 creates a job for the task. */
function userTaskJob(context: DialectContext, element: XmlElement): readonly Difference[] {
  if (element.localName !== 'userTask' || zeebeElement(element, 'userTask') !== null) return [];
  const message = `${labelOf(element)} is completed through the user task API; Camunda 8 also offers it to workers as a job of the type io.camunda.zeebe:userTask. Add zeebe:userTask if no worker takes it`;
  return [[textAt(context, element, ''), message]];
}
