/** Holds the state and the helpers that all translators of one file share. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { attributeOf, type XmlDocument, type XmlElement } from '../data/xml/document.ts';
import { shown } from '../data/xml/shown.ts';
import { madeFor, type Written } from '../data/xml/source-text.ts';
import type { ListenerTask } from '../model/element-marks.ts';
import type { Rules } from '../model/rules.ts';
import type { CodeFacts, ChannelRequest } from '../model/vendor-model.ts';
import type { ElementMaker } from '../notations/bpmn/element-maker.ts';
import { channelNameProblem } from '../notations/bpmn/q-values.ts';
import { Report } from '../notations/bpmn/report.ts';
import type { RequiredVariables } from '../notations/bpmn/required-variables.ts';
import type { AddedErrors } from './added-errors.ts';
import type { DialectCode } from './codes.ts';

/** A package's setting for tasks that have no implementation, or whose work is code of another engine. */
export type UnboundTasks = 'refuse' | 'external-task';

/**
 * A package's setting for listeners that the engine cannot evaluate itself. `ignore` leaves them out, each with a warning.
 * `ignore-unsupported` leaves out only those that no worker can run either.
 */
export type Listeners = 'refuse' | 'ignore' | 'ignore-unsupported';

/** A script or connector that has a translation can be run by the engine, or still be left to a worker. */
export type Runner = 'translate' | 'worker';

/** The element beside which a task can compute a value for it (camunda7/worker-values.ts). */
export interface ValueSite {
  readonly node: XmlElement;
  readonly side: 'before' | 'after';
  /** The mapping that holds the value. */
  readonly parameter?: XmlElement;
}

export interface WorkerValue {
  readonly site: ValueSite;
  readonly code: Written;
  /** This is the language of a script, or null for JUEL. */
  readonly format: string | null;
  /** Whether `code` is the name of a script's file instead of its text. */
  readonly isResource: boolean;
  readonly variable: string;
  /** Whether the translation has generated the variable's name. */
  readonly isOwn: boolean;
}

export interface DialectContext {
  /** All places refer to this document, which is the file as its author wrote it. */
  readonly document: XmlDocument;
  readonly report: Report<DialectCode>;
  readonly make: ElementMaker;
  readonly unboundTasks: UnboundTasks;
  readonly listeners: Listeners;
  readonly translatesScripts: boolean;
  readonly translatesConnectors: boolean;
  /** All code goes to this channel. If it is null, each class, bean or task has its own. */
  readonly codeChannel: string | null;
  /** A task could compute the value that is being translated at this site. Without a site, none can. */
  readonly site?: ValueSite | null;
  readonly workerValues: WorkerValue[];
  /** Whether the value being translated is an output parameter that can read `decisionResult`. */
  readonly hasDecisionResult?: boolean;
  /** These facts are set while a listener is being translated. */
  readonly listener?: Pick<CodeFacts, 'event' | 'element' | 'listener'>;
  /** `execution.currentActivityId` gives this id, where an added task or sub-process evaluates it for the author's element. */
  readonly activityId?: string;
  readonly rules: Rules;
  /** The file's top-level elements as written, by id. */
  readonly roots: ReadonlyMap<string, XmlElement>;
  /** The top-level elements that the translation adds to the file. */
  readonly addedRoots: XmlElement[];
  readonly addedErrors: AddedErrors;
  readonly channelRequests: ChannelRequest[];
  readonly required: RequiredVariables;
  /** Whether the file was made for Camunda 7 or one of its forks: then it has their defaults. */
  readonly isCamunda7: boolean;
  /** Whether the file was made for Camunda 7 itself or for Operaton, and so expects their rules of execution. */
  readonly isCamunda7Proper: boolean;
  /** The tasks that stand directly before or after the elements whose listeners they run, or at the end of a scope. */
  readonly listenerTasks: Map<string, ListenerTask>;
  /** Whether the file's JUEL follows Java's rules for properties, methods and string conversion (juel/exact.ts). */
  readonly isExactJuel: boolean;
  /** Whether the file was made for Camunda 8, or uses its extensions. */
  readonly isCamunda8: boolean;
  readonly isJbpm: boolean;
  /** The process around the element that is translated, and its id. */
  process: XmlElement | null;
  processId: string;
  /** The id of the innermost element with an id that is being translated. */
  elementId: string;
}

/** Adds the element's id to a message about an expression, because the answer to an upload shows no places. */
export function inElement({ activityId, elementId }: DialectContext, message: string): string {
  return `${message} (in ${shown(activityId ?? elementId)})`;
}

export function labelOf(element: XmlElement): string {
  const id = element.attributes.find(
    ({ namespace, localName }) => namespace === '' && localName === 'id',
  )?.value;
  return id === undefined ? element.localName : `${element.localName} ${shown(id)}`;
}

const unreadReports = new WeakMap<XmlDocument, Report<DialectCode>>();

/** Returns a context for trying a translation, in which nothing is reported and nothing is left to a worker. */
export function quietly(context: DialectContext): DialectContext {
  const report = getOrAdd(unreadReports, context.document, () => new Report<DialectCode>(context.document));
  return { ...context, report, site: null, unboundTasks: 'refuse', channelRequests: [] };
}

/** Returns a context for one of the node's settings, which a task before the node may compute. */
export function ofSetting(context: DialectContext, node: XmlElement): DialectContext {
  return { ...context, site: { node, side: 'before', parameter: node } };
}

/**
 * Has a task compute the value, and returns the variable that then holds it. The result is null if the task sets an output
 * parameter by itself, and undefined if no task can compute the value.
 */
export function leaveToWorker(
  context: DialectContext,
  code: Written,
  format: string | null,
  isResource = false,
): Written | null | undefined {
  const { site = null, workerValues } = context;
  if (site === null || context.unboundTasks !== 'external-task' || !context.isCamunda7) return undefined;
  const output = site.parameter?.localName === 'outputParameter' ? attributeOf(site.parameter, 'name') : null;
  const number = workerValues.filter((value) => value.site.node === site.node).length + 1;
  const variable = output ?? `value${number}_${(attributeOf(site.node, 'id') ?? '').replaceAll(/\W/g, '_')}`;
  workerValues.push({ site, code, format, isResource, variable, isOwn: output === null });
  return output === null ? { ...code, text: variable, inside: code.place } : null;
}

/** Gives a generated text the place of `element`, so that findings about it point into the author's file. */
export function textAt({ document }: DialectContext, element: XmlElement, text: string): Written {
  return madeFor(document, element, text);
}

/** Reports an error at the text's place. It returns null, so that a caller can return its result. */
export function refuse({ report }: DialectContext, code: DialectCode, at: Written, message: string): null {
  report.at(code, at.place(), message);
  return null;
}

export function warnOfDifference({ report }: DialectContext, at: Written, message: string): void {
  report.warningAt('SUTRA.DIALECT.BEHAVIOUR_DIFFERS', at.place(), message);
}

/** Records that the file needs a channel, and returns its name. It reports an invalid name and returns null. */
export function requestChannel(
  context: DialectContext,
  name: Written,
  use: ChannelRequest['use'],
  messageName?: string,
): Written | null {
  // Job types and topics may have spaces between their words.
  const problem = channelNameProblem(use === 'work' ? name.text.replace(/(?<=\S) +(?=\S)/g, '-') : name.text);
  if (problem !== null) {
    return refuse(
      context,
      'SUTRA.DIALECT.VALUE_INVALID',
      name,
      `the name ${shown(name.text)} of a channel ${problem}`,
    );
  }
  const request = {
    name: name.text,
    use,
    place: name.place(),
    ...(messageName === undefined ? {} : { messageName }),
  };
  context.channelRequests.push(
    use === 'catch' && context.isCamunda8 ? { isPublished: true, ...request } : request,
  );
  return name;
}
