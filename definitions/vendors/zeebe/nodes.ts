/** Translates the jobs, scripts and calls of a Camunda 8 file. */
import type { XmlElement } from '../../data/xml/document.ts';
import { joined, trimmed, type Written } from '../../data/xml/source-text.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { zeebeBinding } from '../called-versions.ts';
import { type DialectContext, textAt } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { makeScript, passInputs } from '../task-drafts.ts';
import { ownAttribute, ownChildren, zeebeElement } from '../vendor-settings.ts';
import { zeebeMappings } from './data.ts';
import { constantText, feelOfZeebe } from './expressions.ts';
import { bindJob } from './jobs.ts';

/** Binds a task or an event to the work that Zeebe's extensions name, and returns whether it did. */
export function bindZeebeWork(context: DialectContext, draft: ElementDraft): boolean {
  const holder = [draft.base, ...draft.base.children.filter(isMessageDefinition)].find(
    (element) => zeebeElement(element, 'taskDefinition') !== null,
  );
  const definition = holder === undefined ? null : zeebeElement(holder, 'taskDefinition');
  if (holder !== undefined && definition !== null) {
    bindJob(context, draft, definition, holder);
    return true;
  }
  const decision = zeebeElement(draft.base, 'calledDecision');
  return decision !== null && bindDecision(context, draft, decision);
}

function isMessageDefinition({ namespace, localName }: XmlElement): boolean {
  return namespace === BPMN_NAMESPACE && localName === 'messageEventDefinition';
}

function bindDecision(context: DialectContext, draft: ElementDraft, decision: XmlElement): boolean {
  const id = ownAttribute(context, decision, 'decisionId');
  if (id === null) return false;
  const name = trimmed(constantText(id) ?? id);
  draft.set(context.make.attribute('implementation', joined(name, ['decision:', name])));
  if (!draft.hasQ('call')) {
    draft.addExtension(
      context.make.q('call', textAt(context, decision, ''), zeebeBinding(context, decision)),
    );
  }
  addResult(context, draft, ownAttribute(context, decision, 'resultVariable'));
  return true;
}

function addResult({ make }: DialectContext, draft: ElementDraft, variable: Written | null): void {
  if (variable !== null) draft.addExtension(make.q('output', variable, { variable }));
}

export function mapZeebeScript(context: DialectContext, draft: ElementDraft): boolean {
  const script = zeebeElement(draft.base, 'script');
  if (script === null) return false;
  const expression = ownAttribute(context, script, 'expression');
  if (expression === null) return false;
  draft.drop('scriptFormat');
  makeScript(context, draft, feelOfZeebe(expression), ownAttribute(context, script, 'resultVariable'));
  return true;
}

export function mapZeebeCall(context: DialectContext, draft: ElementDraft): void {
  const { make } = context;
  const called = zeebeElement(draft.base, 'calledElement');
  if (called === null) return;
  const processId = ownAttribute(context, called, 'processId');
  if (processId !== null) draft.set(make.attribute('calledElement', processId));
  const isFalse = (name: string): boolean => ownAttribute(context, called, name)?.text === 'false';
  if (draft.hasQ('call')) return;
  const none = textAt(context, called, 'none');
  const givesNothing = isFalse('propagateAllParentVariables');
  const io = zeebeElement(draft.base, 'ioMapping');
  const inputs = givesNothing && io !== null ? zeebeMappings(context, io, 'input') : [];
  const targets = inputs.map(({ target }) => target);
  passInputs(context, draft, targets);
  draft.addExtension(
    make.q('call', textAt(context, called, ''), {
      ...zeebeBinding(context, called),
      input: givesNothing && (io === null || ownChildren(io, 'input').length === 0) ? none : null,
      output:
        isFalse('propagateAllChildVariables') && (io === null || ownChildren(io, 'output').length === 0)
          ? none
          : null,
    }),
  );
}
