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
  /** A service task names or computes its job type. `channel` is a name that may have spaces. */
  readonly jobType: 'expression' | 'channel';
  readonly jobRetries: 'expression';
  /** A service task may have any number of headers. Both attributes are plain text. */
  readonly jobHeader: 'name' | 'value';
  /** A service task describes its code as JSON in the attribute `facts`. In its `codeOperand` children, only `expression` is FEEL. */
  readonly codeWork: 'facts';
  readonly codeOperand: 'group' | 'name' | 'text' | 'expression';
  /** A multi-instance loop computes its output items. `collection` and `local` are names of variables. */
  readonly loopOutput: 'expression' | 'collection' | 'local';
  /** An event definition or a receive task computes the name of its signal or message, or the code that it throws. */
  readonly computedName: 'expression';
  readonly errorMessage: 'expression';
  /** The thrown signal reaches only the process that throws it. */
  readonly signalInInstance: never;
  readonly signalWithAllVariables: never;
  /** The compensation boundary event is left out if it has no handler. */
  readonly optionalHandler: never;
  /** The task has no flows, and runs when its process or event sub-process ends. */
  readonly atScopeEnd: never;
  /** The terminate event ends the whole instance, and not only its scope. */
  readonly terminateAll: never;
  /** A throwing event keeps its output associations in this element, because BPMN does not allow them there. */
  readonly throwOutputs: never;
  /** A user task has its form here, as a form-js schema in JSON. */
  readonly inlineForm: 'schema';
  /** A user task links its form by id, with the binding `latest`. */
  readonly latestForm: never;
  /** A user task may have any number of listeners. Each holds a service task, and its `event` is plain text. */
  readonly taskListener: 'event';
  /** The call activity runs its process as an instance with its own id. */
  readonly calledInstance: never;
  /** A call activity passes all variables beside those that it names. `after` is how many of the named ones come first. */
  readonly allInputs: 'after';
  readonly allOutputs: 'after';
  /** An ad hoc sub-process computes the activities with which it begins. */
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

/** Compiles the `expression` attribute. It returns null if there is none, or after reporting an error in it. */
export function semanticExpression(
  context: ReadContext,
  element: XmlElement,
  name: keyof VendorSemantics,
): CompiledExpression | null {
  const found = semanticsOf(element, name);
  return found === null ? null : context.expressions.attribute(found, 'expression');
}

/** Reads a service task's job settings, to be spread into its node. The result is empty if the task has none. */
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

/** Reads the description of a task's code. Both casts are safe, because our own translator wrote the values. */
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
