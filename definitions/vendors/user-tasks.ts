/**
 * The settings of a user task in Camunda 7 and 8, jBPM and BPMN itself, as `q:userTask`.
 *
 * U1 A setting that cannot be read is left out with a warning.
 * U2 Candidates from several places are added up. Of other settings, those of the file's own engine come first.
 */
import { attributeOf, type XmlElement } from '../data/xml/document.ts';
import { shown } from '../data/xml/shown.ts';
import { filled, joined, part, trimmed, type Written, writtenText } from '../data/xml/source-text.ts';
import { compileExpression, FeelSyntaxError } from '../feel.ts';
import { isSettingExpression, settingProblem, type UserTaskSetting } from '../model/user-task.ts';
import { bpmnChildren, withoutPrefix } from '../notations/bpmn/read/context.ts';
import { readsBean } from './camunda7/beans.ts';
import { type DialectContext, labelOf, leaveToWorker, textAt, warnOfDifference } from './dialect-context.ts';
import type { ElementDraft } from './element-draft.ts';
import { inlineFormOf } from './inline-forms.ts';
import { isJuel, tryJuel } from './juel/written.ts';
import { camundaAttribute, ownAttribute, zeebeElement } from './vendor-settings.ts';
import { feelOfZeebe } from './zeebe/expressions.ts';

/** A setting comes with its text as written, which is a value, FEEL after `=`, or JUEL. */
type Source = readonly [UserTaskSetting, Written | null];

const ZEEBE: readonly (readonly [UserTaskSetting, element: string, attribute: string])[] = [
  ['assignee', 'assignmentDefinition', 'assignee'],
  ['candidateUsers', 'assignmentDefinition', 'candidateUsers'],
  ['candidateGroups', 'assignmentDefinition', 'candidateGroups'],
  ['due', 'taskSchedule', 'dueDate'],
  ['followUp', 'taskSchedule', 'followUpDate'],
  ['priority', 'priorityDefinition', 'priority'],
  ['formKey', 'formDefinition', 'formId'],
  ['formKey', 'formDefinition', 'formKey'],
  ['formKey', 'formDefinition', 'externalReference'],
];

const CAMUNDA7: readonly (readonly [UserTaskSetting, attribute: string])[] = [
  ['assignee', 'assignee'],
  ['candidateUsers', 'candidateUsers'],
  ['candidateGroups', 'candidateGroups'],
  ['due', 'dueDate'],
  ['followUp', 'followUpDate'],
  ['priority', 'priority'],
  ['formKey', 'formRef'],
  ['formKey', 'formKey'],
];

/** The data inputs of jBPM's human task. They are local variables by the time the task is created. */
const JBPM: readonly (readonly [UserTaskSetting, input: string])[] = [
  ['candidateUsers', 'ActorId'],
  ['candidateGroups', 'GroupId'],
  ['priority', 'Priority'],
  ['description', 'Description'],
];

export function mapUserTask(context: DialectContext, draft: ElementDraft): void {
  if (draft.hasQ('userTask')) return;
  const found = new Map<UserTaskSetting, Written[]>();
  for (const [setting, source] of sourcesOf(context, draft.base)) {
    const written = filled(source);
    const isList = setting.startsWith('candidate');
    if (written === null || (!isList && found.has(setting))) continue;
    const items = isList && !isSettingExpression(written.text) ? itemsOf(written) : [written];
    const read = items.flatMap((item) => readSetting(context, draft.base, setting, item) ?? []);
    if (read.length > 0) found.set(setting, [...(found.get(setting) ?? []), ...read]);
  }
  const at = textAt(context, draft.base, '');
  const attributes = [...found].map(([setting, [first = at, ...others]]) => {
    const all =
      others.length === 0 ? first : readSetting(context, draft.base, setting, together(first, others));
    return [setting, all] as const;
  });
  if (found.size > 0) draft.addExtension(context.make.q('userTask', at, Object.fromEntries(attributes)));
  const schema = inlineFormOf(context, draft.base, found.get('formKey')?.[0] ?? null);
  if (schema !== null) draft.addExtension(context.make.semantics('inlineForm', schema, { schema }));
  if (linksLatestForm(context, draft.base)) draft.addExtension(context.make.semantics('latestForm', at));
}

function linksLatestForm(context: DialectContext, task: XmlElement): boolean {
  const form = zeebeElement(task, 'formDefinition');
  const [id, binding] =
    form === null
      ? [camundaAttribute(context, task, 'formRef'), camundaAttribute(context, task, 'formRefBinding')]
      : [ownAttribute(context, form, 'formId'), ownAttribute(context, form, 'bindingType')];
  return filled(id) !== null && (filled(binding)?.text ?? 'latest') === 'latest';
}

function sourcesOf(context: DialectContext, task: XmlElement): readonly Source[] {
  const zeebe = ZEEBE.map(([setting, name, attribute]): Source => {
    const element = zeebeElement(task, name);
    return [setting, element === null ? null : ownAttribute(context, element, attribute)];
  });
  // A file that was converted to Camunda 8 may keep these attributes, and that engine ignores them.
  const hasZeebe = zeebe.some(([, written]) => written !== null);
  const camunda7 = CAMUNDA7.map(([setting, name]): Source => [
    setting,
    camundaAttribute(context, task, name),
  ]);
  const inputs = bpmnChildren(task, 'ioSpecification').flatMap((io) => bpmnChildren(io, 'dataInput'));
  const jbpm = (context.isJbpm ? JBPM : []).map(([setting, name]): Source => {
    const input = inputs.find((each) => attributeOf(each, 'name') === name);
    return [setting, input === undefined ? null : textAt(context, input, `=${name}`)];
  });
  return [
    ...(hasZeebe ? zeebe : camunda7),
    ...jbpm,
    ...rolesOf(context, task),
    ...computedTexts(context, task),
  ];
}

/** Camunda 7 evaluates JUEL in the name and the documentation. */
function computedTexts(context: DialectContext, task: XmlElement): readonly Source[] {
  const [documentation] = bpmnChildren(task, 'documentation');
  const texts: readonly Source[] = [
    ['title', ownAttribute(context, task, 'name')],
    ['description', documentation === undefined ? null : writtenText(context.document, documentation)],
  ];
  return texts.filter(([, written]) => context.isCamunda7 && written !== null && isJuel(written.text));
}

/** `potentialOwner` lists `user(a), group(b)`. A bare name is a group, except in jBPM. */
function rolesOf(context: DialectContext, task: XmlElement): readonly Source[] {
  const namesIn = (role: string): readonly Written[] =>
    bpmnChildren(task, role).flatMap((element) => [
      ...bpmnChildren(element, 'resourceAssignmentExpression').flatMap(({ children }) =>
        children.map((expression) => trimmed(writtenText(context.document, expression))),
      ),
      ...bpmnChildren(element, 'resourceRef').map((reference) => {
        const resource = context.roots.get(withoutPrefix(reference.text.trim()));
        return textAt(context, reference, (resource && attributeOf(resource, 'name')) ?? '');
      }),
    ]);
  const owners = namesIn('potentialOwner').flatMap((list) =>
    isSettingExpression(list.text) ? [list] : itemsOf(list),
  );
  return [
    ...namesIn('humanPerformer').map((name): Source => ['assignee', name]),
    ...owners.map((owner): Source => {
      const kind = /^(user|group)\(.*\)$/s.exec(owner.text)?.[1];
      const isUser = kind === undefined ? context.isJbpm : kind === 'user';
      const name = kind === undefined ? owner : part(owner, kind.length + 1, owner.text.length - 1);
      return [isUser ? 'candidateUsers' : 'candidateGroups', name];
    }),
  ];
}

/** Splits at the commas that are outside of `${…}`. */
function itemsOf(list: Written): readonly Written[] {
  return [...list.text.matchAll(/(?:[$#]\{[^{}]*\}|[^,])+/g)]
    .map(({ 0: item, index }) => trimmed(part(list, index, index + item.length)))
    .filter(({ text }) => text !== '');
}

/** Translates a setting for `q:userTask`, or returns null if it is left out (U1). */
function readSetting(
  context: DialectContext,
  task: XmlElement,
  setting: UserTaskSetting,
  written: Written,
): Written | null {
  const isComputed = !isSettingExpression(written.text) && isJuel(written.text);
  const feel = isComputed ? feelOfSetting(context, task, written) : null;
  const leaveOut = (problem: string): null => {
    warnOfDifference(
      context,
      written,
      `${labelOf(task)} is created without the ${setting} ${shown(written.text)}: ${problem}`,
    );
    return null;
  };
  if (typeof feel === 'string') return leaveOut(feel);
  const read = feel === null ? written : joined(feel, ['=', feel]);
  const problem = isSettingExpression(read.text) ? syntaxProblem(read) : settingProblem(setting, read.text);
  return problem === null ? read : leaveOut(problem);
}

/** Matches a call of a method or function, except `currentUser` and `currentUserGroups`, which no worker can answer. */
const OWN_CALL = /(?<!\w)(?!currentUser(?:Groups)?\()\w+\(/;

/** Translates a setting's JUEL. With a `code-channel`, a worker computes a setting that needs the application's code. */
function feelOfSetting(context: DialectContext, task: XmlElement, juel: Written): Written | string {
  const site =
    context.codeChannel === null ? null : ({ node: task, side: 'before', parameter: task } as const);
  const byWorker = (): Written | null | undefined => leaveToWorker({ ...context, site }, juel, null);
  if (readsBean(context, juel.text)) return byWorker() ?? tryJuel(context, juel);
  const feel = tryJuel(context, juel);
  return typeof feel === 'string' && OWN_CALL.test(juel.text) ? (byWorker() ?? feel) : feel;
}

function syntaxProblem({ text }: Written): string | null {
  try {
    compileExpression(text, 'camunda');
    return null;
  } catch (error) {
    if (error instanceof FeelSyntaxError || error instanceof RangeError) return error.message;
    throw error;
  }
}

function together(first: Written, others: readonly Written[]): Written {
  const texts = new Set([first, ...others].map(({ text }) => text));
  if (![...texts].some(isSettingExpression)) return { ...first, text: [...texts].join(', ') };
  return joined(first, [
    '=[',
    feelOfZeebe(first),
    ...others.flatMap((item) => [', ', feelOfZeebe(item)]),
    ']',
  ]);
}
