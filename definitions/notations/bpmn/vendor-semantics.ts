/**
 * Behaviour of other engines that neither BPMN nor the q: vocabulary can express.
 *
 * The dialect translator leaves these elements in `extensionElements` and the readers turn them into optional fields of
 * the model. Authors cannot write them, so they are not a public format.
 */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import type { CompiledExpression } from '../../feel.ts';
import type { CodeFacts, CodeOperand, CodeWork, JobDefinition } from '../../model/vendor-model.ts';
import { SEMANTICS_NAMESPACE } from './namespaces.ts';
import { bpmnChildren, type ReadContext } from './read/context.ts';

/** Each element with its attributes. All values are FEEL unless noted. */
export interface VendorSemantics {
  /** On a process: Camunda 8's rules for mappings and event payloads. */
  readonly camunda8Variables: never;
  /** On a process: a condition that gives null is an incident. */
  readonly strictConditions: never;
  /** On a service task. `channel` is a name that may have spaces. */
  readonly jobType: 'expression' | 'channel';
  readonly jobRetries: 'expression';
  /** On a service task, any number. Both are plain text. */
  readonly jobHeader: 'name' | 'value';
  /** On a service task. `facts` is JSON. Holds the operands, of which only `expression` is FEEL. */
  readonly codeWork: 'facts';
  readonly codeOperand: 'group' | 'name' | 'text' | 'expression';
  /** On a multi-instance loop. `collection` and `local` are names of variables. */
  readonly loopOutput: 'expression' | 'collection' | 'local';
  /** On an event definition or a receive task: the name of the signal or message, or the code that is thrown. */
  readonly computedName: 'expression';
  readonly errorMessage: 'expression';
  /** On a signal definition that throws. */
  readonly signalInInstance: never;
  readonly signalWithAllVariables: never;
  /** On a compensation boundary event: it is left out if it has no handler. */
  readonly optionalHandler: never;
  /** On a task without flows: it runs when its process or event sub-process ends. */
  readonly atScopeEnd: never;
  /** On a terminate definition. */
  readonly terminateAll: never;
  /** On a throwing event: holds output associations, which BPMN does not allow there. */
  readonly throwOutputs: never;
  /** On a user task: a form-js schema, as JSON. */
  readonly inlineForm: 'schema';
  /** On a user task, any number. Holds a service task. `event` is plain text. */
  readonly taskListener: 'event';
  /** On a call activity. */
  readonly calledInstance: never;
  /** On a call activity: all variables go in, or come out, beside those that it names. `after` is how many of those come first. */
  readonly allInputs: 'after';
  readonly allOutputs: 'after';
  /** On an ad hoc sub-process. */
  readonly activeElements: 'expression';
}

export function allSemanticsOf(element: XmlElement, name: keyof VendorSemantics): readonly XmlElement[] {
  return bpmnChildren(element, 'extensionElements').flatMap(({ children }) =>
    children.filter((child) => child.namespace === SEMANTICS_NAMESPACE && child.localName === name),
  );
}

export function semanticsOf(element: XmlElement, name: keyof VendorSemantics): XmlElement | null {
  return allSemanticsOf(element, name)[0] ?? null;
}

/** The compiled `expression` attribute. Null: there is none, or it has an error, which was reported. */
export function semanticExpression(
  context: ReadContext,
  element: XmlElement,
  name: keyof VendorSemantics,
): CompiledExpression | null {
  const found = semanticsOf(element, name);
  return found === null ? null : context.expressions.attribute(found, 'expression');
}

/** To be spread into a service task: empty for one that says nothing about its job. */
export function readJob(context: ReadContext, element: XmlElement): { readonly job?: JobDefinition } {
  const type = semanticExpression(context, element, 'jobType');
  const retries = semanticExpression(context, element, 'jobRetries');
  const headers = allSemanticsOf(element, 'jobHeader').map(
    (header) => [attributeOf(header, 'name') ?? '', attributeOf(header, 'value') ?? ''] as const,
  );
  const work = semanticsOf(element, 'codeWork');
  if (type === null && retries === null && headers.length === 0 && work === null) return {};
  return {
    job: {
      type,
      retries,
      headers: Object.fromEntries(headers),
      ...(work && { code: readCode(context, work) }),
    },
  };
}

/** The translator has written both casts' values. */
function readCode({ expressions }: ReadContext, work: XmlElement): CodeWork {
  const operands = work.children.map((operand): CodeOperand => {
    const expression = expressions.attribute(operand, 'expression');
    return {
      group: attributeOf(operand, 'group') as CodeOperand['group'],
      name: attributeOf(operand, 'name') ?? '',
      text: attributeOf(operand, 'text') ?? '',
      variable: expression?.tree.kind === 'name' ? expression.tree.name : null,
      expression,
    };
  });
  return { facts: JSON.parse(attributeOf(work, 'facts') ?? '') as CodeFacts, operands };
}
