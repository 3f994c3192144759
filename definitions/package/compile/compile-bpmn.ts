/**
 * Compiles BPMN 2.0 XML, and documents translated from other notations, to checked and immutable process models.
 *
 * Bad input never throws: every mistake is a finding with a code, one sentence and a place. All mistakes of a file are reported,
 * unless it is not XML. A file with an error yields no process, because a package is deployed whole or not at all. A file that
 * yields a process has no content that would be ignored (check/structure.ts, check/q.ts).
 */
import type { Finding } from '../../../base/engine-error.ts';
import { deepFreeze } from '../../../base/plain-data.ts';
import { runAtOnce, type Steps } from '../../../base/steps.ts';
import { attributeOf, type XmlDocument, type XmlElement } from '../../data/xml/document.ts';
import { comparePlaces } from '../../data/xml/file-report.ts';
import { shown } from '../../data/xml/shown.ts';
import { DecisionDirectory } from '../../dmn/decision-directory.ts';
import type { FeelDialect } from '../../feel.ts';
import type { ModelExpression } from '../../model/expression-use.ts';
import type { FlowNode, ProcessDefinition, SequenceFlow } from '../../model/model.ts';
import type { PackageFile } from '../../model/package-model.ts';
import { rulesOf, type Rules } from '../../model/rules.ts';
import type { OpenDays } from '../../model/time/open-days.ts';
import type { TimerDialect } from '../../model/time/timer-definition.ts';
import type { ChannelRequest } from '../../model/vendor-model.ts';
import { checkGraph } from '../../notations/bpmn/check/graph.ts';
import { isDocumentation, StructureCheck } from '../../notations/bpmn/check/structure.ts';
import { Expressions } from '../../notations/bpmn/expressions.ts';
import { buildGraph, type GraphDraft } from '../../notations/bpmn/graph.ts';
import { withImplied } from '../../notations/bpmn/implied.ts';
import { BPMN_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { bpmnXmlSteps } from '../../notations/bpmn/read/bpmn-xml.ts';
import {
  bpmnChildren,
  booleanOf,
  label,
  nameOf,
  placeOf,
  type ReadContext,
} from '../../notations/bpmn/read/context.ts';
import { readRoutes } from '../../notations/bpmn/read/coverage.ts';
import { readScopeVariables } from '../../notations/bpmn/read/data.ts';
import { readNode } from '../../notations/bpmn/read/nodes.ts';
import { readIntended } from '../../notations/bpmn/read/q.ts';
import { readSignature } from '../../notations/bpmn/read/signature.ts';
import { readVisibility } from '../../notations/bpmn/read/variables.ts';
import { Report } from '../../notations/bpmn/report.ts';
import type { RequiredVariables } from '../../notations/bpmn/required-variables.ts';
import { eventSubProcessesOf, scopeStartOf } from '../../notations/bpmn/scope-start.ts';
import { withSharedParts } from '../../notations/bpmn/shared-parts.ts';
import { TemplateDirectory } from '../../notations/templates/template-directory.ts';
import { processSetting, versionTagOf } from '../../vendors/called-versions.ts';
import { withCamunda7Execution } from '../../vendors/camunda7/execution/with-execution.ts';
import { withCamunda7Facts } from '../../vendors/camunda7/facts.ts';
import { feelDialectOf } from '../../vendors/feel-dialect.ts';
import { hasOwnImplementation, timerDialectOf } from '../../vendors/made-for.ts';
import { translateDialects, type TranslateOptions } from '../../vendors/translate.ts';
import { withCamunda8Execution } from '../../vendors/zeebe/with-execution.ts';

export interface BpmnResult {
  /** This is empty if any finding is an error. */
  readonly processes: readonly ProcessDefinition[];
  /** After an error, these are the processes as far as they could be read. They must never run. */
  readonly drafts?: readonly ProcessDefinition[];
  /** The findings are in the order of the file. */
  readonly findings: readonly Finding[];
  readonly expressions: readonly ModelExpression[];
  /** Channels that the file uses by the names of messages, topics and job types, without declaring them. */
  readonly channelRequests: readonly ChannelRequest[];
}

export interface BpmnOptions extends TranslateOptions {
  /** These are the package's decisions. By default it has none. */
  readonly decisions?: DecisionDirectory;
  /** These are the package's templates. By default, any name of a template is accepted. */
  readonly templates?: TemplateDirectory;
  /** These are the package's calendars. By default, any name of a calendar is accepted. */
  readonly calendars?: readonly OpenDays[];
  readonly isOriginalFormat?: boolean;
  /** This bounds all expressions of the file together. By default there is no limit. */
  readonly maxExpressionLength?: number;
}

/** Compiles one BPMN file of a package. */
export function compileBpmn(file: PackageFile, options: BpmnOptions = {}): BpmnResult {
  return runAtOnce(bpmnSteps(file, options));
}

export function* bpmnSteps(
  file: PackageFile,
  {
    decisions = DecisionDirectory.empty,
    maxExpressionLength = Infinity,
    templates,
    calendars,
    isOriginalFormat,
    ...allowed
  }: BpmnOptions,
): Steps<BpmnResult> {
  const xml = yield* bpmnXmlSteps(file);
  if (xml.document === null) {
    return { processes: [], findings: xml.findings, expressions: [], channelRequests: [] };
  }
  yield;
  const {
    document,
    channelRequests,
    findings,
    isCamunda7,
    isOwn,
    required,
    rules,
    listenerTasks,
    listenerJobs,
  } = translateDialects(xml.document, allowed);
  const dialect = feelDialectOf(xml.document.root, isOwn);
  yield;
  const result = yield* documentSteps(document, findings, {
    decisions,
    rules,
    dialect,
    timerDialect: timerDialectOf(xml.document.root, isOwn),
    required,
    isForeign: !isOwn && !hasOwnImplementation(xml.document.root),
    isCamunda7,
    maxExpressionLength,
    templates,
    calendars,
    isOriginalFormat,
  });
  const processes = withCamunda7Facts(result.processes, xml.document.root, isCamunda7);
  const compiled = { ...result, processes, channelRequests };
  return {
    ...compiled,
    ...(listenerTasks && withCamunda7Execution(compiled, xml.document.root, listenerTasks)),
    ...(rules.checksConditionsAtEachUpdate &&
      withCamunda8Execution(compiled, xml.document.root, listenerJobs)),
  };
}

/** Compiles a document of any notation. `found` has the file's findings so far. */
export function compileDocument(
  document: XmlDocument,
  found: readonly Finding[],
  decisions: DecisionDirectory,
  templates?: TemplateDirectory,
  timerDialect: TimerDialect | null = null,
  rules: Rules = rulesOf(),
  calendars?: readonly OpenDays[],
): BpmnResult {
  const options = {
    timerDialect,
    decisions,
    rules,
    templates,
    calendars,
    dialect: 'standard',
    maxExpressionLength: Infinity,
  } as const;
  return runAtOnce(documentSteps(document, found, options));
}

interface DocumentOptions {
  readonly decisions: DecisionDirectory;
  readonly rules: Rules;
  readonly dialect: FeelDialect;
  readonly timerDialect: TimerDialect | null;
  readonly required?: RequiredVariables;
  readonly isCamunda7?: boolean;
  readonly isForeign?: boolean;
  readonly templates?: TemplateDirectory | undefined;
  readonly calendars?: readonly OpenDays[] | undefined;
  readonly isOriginalFormat?: boolean | undefined;
  readonly maxExpressionLength: number;
}

function* documentSteps(
  document: XmlDocument,
  found: readonly Finding[],
  {
    dialect,
    required,
    maxExpressionLength,
    templates = TemplateDirectory.unknown,
    isOriginalFormat = false,
    ...options
  }: DocumentOptions,
): Steps<BpmnResult> {
  const report = new Report(document);
  const expressions = new Expressions(document, report, dialect, required, maxExpressionLength);
  const compiled = yield* compileRoot({
    document,
    report,
    expressions,
    templates,
    isOriginalFormat,
    ...options,
  });
  const findings = inOrder(found, report.findings);
  return findings.some(({ severity }) => severity === 'error')
    ? { processes: [], drafts: compiled, findings, expressions: [], channelRequests: [] }
    : { processes: compiled, findings, expressions: expressions.placed, channelRequests: [] };
}

/** Merges both lists in the order of the file. A note that further findings were left out comes last. */
function inOrder(found: readonly Finding[], reading: readonly Finding[]): readonly Finding[] {
  if (found.length === 0) return reading;
  const all = [...found, ...reading];
  const isRest = ({ code }: Finding): boolean => code === 'SUTRA.BPMN.TOO_MANY_FINDINGS';
  const listed = all.filter((finding) => !isRest(finding));
  return [...listed.toSorted((left, right) => comparePlaces(left.place, right.place)), ...all.filter(isRest)];
}

function* compileRoot(file: Omit<ReadContext, 'structure' | 'roots'>): Steps<readonly ProcessDefinition[]> {
  const { document, report } = file;
  const { root } = document;
  if (root.namespace !== BPMN_NAMESPACE || root.localName !== 'definitions') {
    const message = `the root element is ${shown(root.name)} of the namespace ${shown(root.namespace)}; it must be definitions of ${BPMN_NAMESPACE}`;
    report.error('SUTRA.BPMN.ROOT_INVALID', root, message);
    return [];
  }
  const structure = new StructureCheck(document, report, file.expressions.hasCamundaNames, file.isCamunda7);
  structure.check(isDocumentation);
  const context: ReadContext = { structure, roots: rootsById(root), ...file };
  const processes = bpmnChildren(root, 'process');
  if (processes.length === 0) {
    report.error('SUTRA.BPMN.PROCESS_MISSING', root, 'the file has no process; add one or remove the file');
  }
  const compiled: ProcessDefinition[] = [];
  for (const process of processes) {
    yield;
    const definition = yield* compileProcess({ process, ...context }, process);
    if (definition !== null) compiled.push(definition);
  }
  return compiled;
}

function rootsById(root: XmlElement): ReadonlyMap<string, XmlElement> {
  const roots = new Map<string, XmlElement>();
  for (const element of root.children) {
    const id = element.namespace === BPMN_NAMESPACE ? attributeOf(element, 'id') : null;
    if (id !== null && !roots.has(id)) {
      roots.set(id, element);
    }
  }
  return roots;
}

function* compileProcess(context: ReadContext, process: XmlElement): Steps<ProcessDefinition | null> {
  const { report } = context;
  if (isDocumentation(process)) {
    const message = `${label(process)} has isExecutable="false" and is not compiled; set it to true to run it`;
    report.warning('SUTRA.BPMN.PROCESS_NOT_EXECUTABLE', process, message);
    return null;
  }
  booleanOf(context, process, 'isExecutable', true);
  const id = attributeOf(process, 'id');
  if (id === null) {
    report.error('SUTRA.BPMN.ID_MISSING', process, 'the process has no id; give it one');
  }
  const graph = buildGraph(context, process, id ?? '');
  const flows = yield* readFlows(context, graph);
  const nodes = new Map<string, FlowNode>();
  for (const draft of graph.nodes.values()) {
    yield;
    const node = readNode(context, draft, graph);
    if (node !== null) {
      nodes.set(node.id, deepFreeze(withSharedParts(node)));
    }
  }
  yield* checkGraph(context, process, graph, nodes);
  const variables = readScopeVariables(context, process);
  const versionTag = versionTagOf(process);
  const historyTimeToLive = processSetting(process, 'historyTimeToLive');
  const definition: ProcessDefinition = {
    id: graph.processId,
    name: nameOf(process),
    rules: context.rules,
    ...(context.isForeign === true && { isForeign: true }),
    ...(versionTag === null ? {} : { versionTag }),
    ...(historyTimeToLive === null ? {} : { historyTimeToLive }),
    place: Object.freeze(placeOf(context, process)),
    nodes,
    flows,
    children: Object.freeze(graph.children),
    start: Object.freeze(scopeStartOf(context, graph, graph.children)),
    eventSubProcessIds: Object.freeze(eventSubProcessesOf(graph, graph.children)),
    ...readSignature(context, process, variables),
    ...readVisibility(context, process),
    ...readRoutes(context, process, graph),
    ...readIntended(process),
    ...(graph.isAudited === true ? { isAudited: true } : {}),
    ...(graph.isAudited === false ? { isUnaudited: true } : {}),
  };
  return Object.freeze(withImplied(context, process, graph, definition));
}

function* readFlows(context: ReadContext, graph: GraphDraft): Steps<ReadonlyMap<string, SequenceFlow>> {
  const flows = new Map<string, SequenceFlow>();
  for (const { id, element, sourceId, targetId, condition } of graph.flows.values()) {
    yield;
    flows.set(
      id,
      deepFreeze({
        id,
        name: nameOf(element),
        sourceId,
        targetId,
        condition: condition === null ? null : context.expressions.formal(condition),
        place: placeOf(context, element),
      }),
    );
  }
  return flows;
}
