/**
 * Translates vendors' extensions into standard BPMN and the q: vocabulary.
 *
 * An extension that affects execution is translated or refused. Any other stays as it is.
 * Every source position in the result points into the author's file.
 */
import type { Finding } from '../../base/engine-error.ts';
import { attributeOf, type XmlDocument, type XmlElement } from '../data/xml/document.ts';
import { Origins, TranslatedDocument } from '../data/xml/translated-document.ts';
import type { ListenerTask } from '../model/element-marks.ts';
import { rulesOf, type RuleDialect, type Rules } from '../model/rules.ts';
import type { ChannelRequest } from '../model/vendor-model.ts';
import { isDocumentation } from '../notations/bpmn/check/structure.ts';
import { ElementMaker } from '../notations/bpmn/element-maker.ts';
import { BPMN_NAMESPACE } from '../notations/bpmn/namespaces.ts';
import { bpmnChildren } from '../notations/bpmn/read/context.ts';
import { Report } from '../notations/bpmn/report.ts';
import { RequiredVariables } from '../notations/bpmn/required-variables.ts';
import { AddedErrors } from './added-errors.ts';
import { withListenerScopes } from './camunda7/listener-scopes.ts';
import { siteOfExpression } from './camunda7/worker-values.ts';
import { checkNames } from './check-names.ts';
import type { DialectCode } from './codes.ts';
import {
  type DialectContext,
  type Listeners,
  textAt,
  type Runner,
  type UnboundTasks,
} from './dialect-context.ts';
import { ElementDraft } from './element-draft.ts';
import { feelDialectOf } from './feel-dialect.ts';
import { isMadeForCamunda7, isMadeForCamunda8, isMadeForJbpm, isOfActivitiOrFlowable } from './made-for.ts';
import { checkMixedSettings } from './mixed/check-mixed.ts';
import { withFlowRules } from './sequence-flows.ts';
import { hasOwnDefaults, type Dialect } from './stated-dialect.ts';
import { translateExpression } from './translate-expression.ts';
import { translateNode } from './translate-node.ts';

export interface Translation {
  readonly document: XmlDocument;
  readonly findings: readonly Finding[];
  /** Channels that the file uses without an author having declared them. */
  readonly channelRequests: readonly ChannelRequest[];
  readonly isCamunda7: boolean;
  readonly rules: Rules;
  /** The file has Sutra's defaults, whichever modeler drew it. */
  readonly isOwn: boolean;
  readonly required: RequiredVariables;
  /** The tasks for execution listeners. They are listed only if the file was made for Camunda 7 or a fork of it alone. */
  readonly listenerTasks?: ReadonlyMap<string, ListenerTask>;
  /** The same tasks, if the file was made for Camunda 8. */
  readonly listenerJobs?: ReadonlyMap<string, ListenerTask>;
}

/** These options come from `package.yaml`. By default no code is left to a worker, and no listener is left out. */
export interface TranslateOptions {
  readonly unboundTasks?: UnboundTasks;
  readonly listeners?: Listeners;
  /** The dialect of the files that have both Sutra's namespace and another engine's marks. */
  readonly dialect?: Dialect | undefined;
  /** Whether a process's `historyTimeToLive` sets its retention. */
  readonly usesTimeToLive?: boolean;
  /** Scripts and connectors default to `worker` if `unboundTasks` allows one. */
  readonly scripts?: Runner | undefined;
  readonly connectors?: Runner | undefined;
  readonly codeChannel?: string | undefined;
  /** This is the package's `strict-conditions`, if it names that key. */
  readonly stopsAtNullConditions?: boolean;
  /** This is the package's `stable-keys`, if it names that key. */
  readonly hasStableKeys?: boolean;
  /** This is the package's `audit`, if it names that key. */
  readonly auditsPackage?: boolean;
}

function contextOf(
  base: XmlDocument,
  origins: Origins,
  options: TranslateOptions,
): DialectContext & Pick<Translation, 'isOwn'> {
  const { unboundTasks = 'refuse', listeners = 'refuse', codeChannel = null } = options;
  const report = new Report<DialectCode>(base);
  const isOwn = hasOwnDefaults(base.root, options.dialect, report);
  const isCamunda7 = isMadeForCamunda7(base.root, isOwn);
  const [isCamunda8, isJbpm] = [isMadeForCamunda8(base.root, isOwn), isMadeForJbpm(base.root, isOwn)];
  const dialects: RuleDialect[] = isCamunda8 ? ['camunda8'] : [];
  if (isCamunda7)
    dialects.push(
      isCamunda8 || isJbpm ? 'mixed' : isOfActivitiOrFlowable(base.root) ? 'flowable' : 'camunda7',
    );
  if (isJbpm) dialects.push('jbpm');
  const isExactJuel = feelDialectOf(base.root, isOwn) === 'camunda';
  const translates = (runner: Runner = unboundTasks === 'refuse' ? 'translate' : 'worker'): boolean =>
    runner === 'translate' && isCamunda7 && isExactJuel;
  return {
    document: base,
    report,
    isOwn,
    make: new ElementMaker(origins),
    unboundTasks,
    listeners,
    translatesScripts: translates(options.scripts),
    translatesConnectors: translates(options.connectors),
    codeChannel,
    workerValues: [],
    roots: rootsById(base.root),
    addedRoots: [],
    addedErrors: new AddedErrors(base.root),
    channelRequests: [],
    required: new RequiredVariables(),
    isCamunda7,
    isCamunda7Proper: dialects.includes('camunda7'),
    rules: rulesOf(dialects, options),
    listenerTasks: new Map(),
    isExactJuel,
    isCamunda8,
    isJbpm,
    process: null,
    processId: '',
    elementId: '',
  };
}

export function translateDialects(base: XmlDocument, options: TranslateOptions): Translation {
  const origins = new Origins();
  const context = contextOf(base, origins, options);
  const { report } = context;
  if (base.root.namespace !== BPMN_NAMESPACE || base.root.localName !== 'definitions') {
    return {
      document: base,
      findings: [],
      channelRequests: [],
      isCamunda7: false,
      rules: context.rules,
      isOwn: context.isOwn,
      required: context.required,
    };
  }
  const marked = withPoolsMarked(context, base.root);
  checkNames(context, marked, isDocumentation);
  const root = translateRoot(context, marked);
  const document = root === base.root ? base : new TranslatedDocument(base, root, origins);
  return {
    document,
    findings: [...report.findings, ...checkMixedSettings(context, context.isOwn)],
    channelRequests: context.channelRequests,
    isCamunda7: context.isCamunda7,
    rules: context.rules,
    isOwn: context.isOwn,
    ...(context.isCamunda7 &&
      !context.isCamunda8 &&
      !context.isJbpm && {
        listenerTasks: context.listenerTasks,
      }),
    ...(context.isCamunda8 && { listenerJobs: context.listenerTasks }),
    required: context.required,
  };
}

/** Camunda deploys only processes that say `isExecutable="true"`, and its modeler draws other pools without the attribute. */
function withPoolsMarked(context: DialectContext, root: XmlElement): XmlElement {
  const processes = bpmnChildren(root, 'process');
  const participants = bpmnChildren(root, 'collaboration').flatMap((each) =>
    bpmnChildren(each, 'participant'),
  );
  const pools = new Set(participants.map((participant) => attributeOf(participant, 'processRef')));
  const unmarked = processes.filter(
    (process) => attributeOf(process, 'isExecutable') === null && pools.has(attributeOf(process, 'id')),
  );
  const isCamunda = context.isCamunda7 || context.isCamunda8;
  // Activiti and Flowable execute pools that lack `isExecutable`.
  const isFork = [...root.prefixes.values()].some((namespace) => /activiti|flowable/.test(namespace));
  if (!isCamunda || isFork || unmarked.length === 0) return root;
  if (!processes.some((process) => attributeOf(process, 'isExecutable') === 'true')) return root;
  const mark = (process: XmlElement): XmlElement => ({
    ...process,
    attributes: [
      ...process.attributes,
      context.make.attribute('isExecutable', textAt(context, process, 'false')),
    ],
  });
  return {
    ...root,
    children: root.children.map((child) => (unmarked.includes(child) ? mark(child) : child)),
  };
}

/** Matches the top-level event definitions that can have vendors' settings. */
const ROOT_DEFINITIONS = /^(?:error|signal|terminate)EventDefinition$/;

function rootsById(root: XmlElement): ReadonlyMap<string, XmlElement> {
  return new Map(
    root.children.flatMap((element) => {
      const id = element.namespace === BPMN_NAMESPACE ? attributeOf(element, 'id') : null;
      return id === null ? [] : [[id, element] as const];
    }),
  );
}

function translateRoot(context: DialectContext, root: XmlElement): XmlElement {
  const children = root.children.map((child) => {
    if (child.namespace !== BPMN_NAMESPACE || isDocumentation(child)) return child;
    const isProcess = child.localName === 'process';
    if (!isProcess && !ROOT_DEFINITIONS.test(child.localName)) return child;
    context.process = isProcess ? child : null;
    context.processId = isProcess ? (attributeOf(child, 'id') ?? '') : '';
    return translated(context, child, [root]);
  });
  const draft = new ElementDraft(root, children);
  // Camunda 7 and its forks read JUEL whatever the modeler has written here.
  if (context.isCamunda7) draft.drop('expressionLanguage');
  draft.addChildren(...context.addedRoots);
  return draft.build(context.make, textAt(context, root, ''));
}

function translated(context: DialectContext, element: XmlElement, around: readonly XmlElement[]): XmlElement {
  if (element.namespace !== BPMN_NAMESPACE || element.localName === 'extensionElements') return element;
  const elementId =
    [...around, element].map((each) => attributeOf(each, 'id')).findLast((id) => id !== null) ?? '';
  context.elementId = elementId;
  const expression = translateExpression(context, element, () => siteOfExpression(element, around));
  if (expression !== null) return expression;
  const base = withListenerScopes(context, element);
  const draft = new ElementDraft(
    base,
    withFlowRules(context, base).map((child) => translated(context, child, [...around, base])),
  );
  context.elementId = elementId;
  translateNode(context, draft, around);
  return draft.build(context.make, textAt(context, base, ''));
}
