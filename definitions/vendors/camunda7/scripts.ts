/** Binds the scripts of tasks and listeners. The engine evaluates translated scripts, and a worker runs the others. */
import { shown } from '../../data/xml/shown.ts';
import { trimmed, type Written, writtenAttribute, writtenText } from '../../data/xml/source-text.ts';
import { isFeelLanguage } from '../../notations/bpmn/expressions.ts';
import { type DialectContext, labelOf, textAt, warnOfDifference } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { feelOfValue, isJuel, tryJuel } from '../juel/written.ts';
import { tryScript } from '../script/translate.ts';
import { makeScript } from '../task-drafts.ts';
import { bindUnbound } from '../unbound-work.ts';
import { camundaAttribute } from '../vendor-settings.ts';
import { bindAssignment, bindLiteralScript } from './assignment.ts';
import { codeOfResource, codeOfScript } from './code-work.ts';
import { bindExpression, makeValue, resultVariable } from './tasks.ts';

const JUEL_SCRIPT = /^\s*juel\s*$/i;

export interface WrittenScript {
  readonly format: string;
  readonly text: Written;
  /** Findings about the script point to this place. */
  readonly at: Written;
  /** The file that holds the script. */
  readonly resource: Written | null;
  readonly result: Written | null;
}

/** Binds a script task, whichever engine its file was made for. */
export function bindScriptTask(context: DialectContext, draft: ElementDraft): void {
  const attribute = draft.attribute('scriptFormat');
  const resource = camundaAttribute(context, draft.base, 'resource');
  const [script] = draft.bpmn('script');
  const text =
    script === undefined ? textAt(context, draft.base, '') : trimmed(writtenText(context.document, script));
  const at = attribute === null ? text : writtenAttribute(context.document, draft.base, attribute);
  const result = context.isCamunda7 ? resultVariable(context, draft.base) : null;
  const format =
    attribute?.value ?? (resource !== null || isDefaultJuel(context, draft, text) ? 'juel' : 'feel');
  if (resource === null && isFeelLanguage(format)) {
    if (result !== null) draft.addExtension(context.make.q('output', result, { variable: result }));
    // In a file that is not Camunda 7's, the BPMN reader reports an unknown language itself.
  } else if (resource !== null || context.isCamunda7 || context.unboundTasks !== 'refuse') {
    bindScript(context, draft, { format, text, at, resource, result });
  }
}

/** Whether a script without a language is JUEL. A leading `=` marks FEEL. Source: ScriptingEngines.DEFAULT_SCRIPTING_LANGUAGE. */
function isDefaultJuel(context: DialectContext, draft: ElementDraft, script: Written): boolean {
  if (!context.isCamunda7 || script.text.startsWith('=') || draft.bpmn('script').length === 0) return false;
  const message = `${labelOf(draft.base)} names no scriptFormat, so its script is JUEL, and without \${…} only a text, as in Camunda 7`;
  if (!isJuel(script.text)) warnOfDifference(context, script, message);
  return true;
}

export function bindScript(context: DialectContext, draft: ElementDraft, script: WrittenScript): void {
  const { format, text, at, resource, result } = script;
  if (resource !== null) {
    const work = { what: `the script in ${shown(resource.text)}`, at: resource, channel: null };
    bindUnbound(context, draft, { ...work, code: () => codeOfResource(format, resource), result });
    return;
  }
  const isJuelScript = JUEL_SCRIPT.test(format);
  if (
    result === null &&
    (isJuelScript ? bindAssignment(context, draft, text) : bindLiteralScript(context, draft, format, text))
  )
    return;
  // The JUEL script of a listener is left to a worker, unless scripts are translated.
  const isOfTask = draft.bpmn('script').length > 0;
  if (isJuelScript && (isOfTask || (context.translatesScripts && text.text !== ''))) {
    const isCode = context.isCamunda7 && typeof tryJuel(context, text) === 'string';
    if (isCode) bindExpression(context, draft, text, result);
    else makeValue(context, draft, feelOfValue(context, text) ?? { ...text, text: 'null' }, result);
    return;
  }
  const feel = context.translatesScripts
    ? tryScript(context, format, text, { resultVariable: result?.text ?? null })
    : null;
  if (feel !== null && typeof feel !== 'string') {
    makeScript(context, draft, feel, null);
    return;
  }
  const what = `the script in ${shown(format)}${feel === null ? '' : ` (${feel})`}`;
  bindUnbound(context, draft, {
    what,
    at,
    channel: null,
    code: () => codeOfScript(context, format, text),
    result,
  });
}
