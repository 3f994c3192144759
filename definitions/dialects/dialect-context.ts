/** What every translator of one file shares. */
import type { Place } from '../../base/engine-error.ts';
import type { ElementMaker } from '../bpmn/element-maker.ts';
import { channelNameFault } from '../bpmn/q-values.ts';
import type { Report } from '../bpmn/report.ts';
import type { RequiredVariables } from '../bpmn/required-variables.ts';
import { type Edition, type Behaviour, hasBehaviour, keptMeaning } from '../edition.ts';
import type { XmlDocument, XmlElement } from '../xml/document.ts';
import { shown } from '../xml/shown.ts';
import { madeFor, type Written } from '../xml/source-text.ts';
import type { AddedErrors } from './added-errors.ts';
import type { DialectCode } from './codes.ts';

/** What becomes of a task whose work is code of another engine, or not given at all. */
export type UnboundTasks = 'refuse' | 'external-task';

/** What becomes of listeners, which are never run. `ignore`: they are left out, each with a warning. */
export type Listeners = 'refuse' | 'ignore';

/** A channel that a file uses without an author having declared it. */
export interface ChannelRequest {
  readonly name: string;
  /** `work`: workers take tasks and answer. `catch`, `throw`: messages of that name come in, go out. */
  readonly use: 'work' | 'catch' | 'throw';
  readonly place: Place;
  /** The name of the message, if it is not that of the channel. */
  readonly messageName?: string;
  /** The header `priority` of its tasks says theirs. */
  readonly hasPriority?: boolean;
  /** A Camunda 8 model catches the message. */
  readonly isPublished?: true;
}

export interface DialectContext {
  /** As the author wrote it: the source of all places. */
  readonly document: XmlDocument;
  readonly report: Report<DialectCode>;
  readonly make: ElementMaker;
  readonly unboundTasks: UnboundTasks;
  readonly listeners: Listeners;
  readonly edition: Edition;
  /** The elements beside the processes, by id, as written. */
  readonly roots: ReadonlyMap<string, XmlElement>;
  /** Elements that are added beside the processes. */
  readonly addedRoots: XmlElement[];
  readonly addedErrors: AddedErrors;
  readonly channelRequests: ChannelRequest[];
  readonly required: RequiredVariables;
  /** Whether the file was made for Camunda 7 or one of its forks: then it has their defaults. */
  readonly isCamunda7: boolean;
  /** Whether its JUEL has Java's properties, methods and texts (juel/exact.ts). */
  readonly isExactJuel: boolean;
  /** Whether it was made for Camunda 8, or uses its extensions. */
  readonly isCamunda8: boolean;
  /** Whether it was made for jBPM. */
  readonly isJbpm: boolean;
  /** The process around the element that is translated, and its id. */
  process: XmlElement | null;
  processId: string;
}

export function labelOf(element: XmlElement): string {
  const id = element.attributes.find(
    ({ namespace, localName }) => namespace === '' && localName === 'id',
  )?.value;
  return id === undefined ? element.localName : `${element.localName} ${shown(id)}`;
}

/** A text that stands for `element`. */
export function made({ document }: DialectContext, element: XmlElement, text: string): Written {
  return madeFor(document, element, text);
}

/** Reports a fault of something that was written. */
export function refuse({ report }: DialectContext, code: DialectCode, at: Written, message: string): null {
  report.at(code, at.place(), message);
  return null;
}

export function warnOfDifference({ report }: DialectContext, at: Written, message: string): void {
  report.warningAt('SUTRA.DIALECT.BEHAVIOUR_DIFFERS', at.place(), message);
}

/**
 * As `hasBehaviour`, but a deployment of an earlier edition gets a warning.
 * @param effect what that edition does, as a sentence without its full stop
 */
export function isCorrected(
  context: DialectContext,
  behaviour: Behaviour,
  at: Written,
  effect: string,
): boolean {
  if (hasBehaviour(context, behaviour)) return true;
  const { code, message } = keptMeaning(effect);
  context.report.warningAt(code, at.place(), message);
  return false;
}

/** The channel's name, requested; null when it is none, which was reported. */
export function requestChannel(
  context: DialectContext,
  name: Written,
  use: ChannelRequest['use'],
  messageName?: string,
): Written | null {
  // Job types and topics may have spaces between their words.
  const fault = channelNameFault(use === 'work' ? name.text.replace(/(?<=\S) +(?=\S)/g, '-') : name.text);
  if (fault !== null) {
    return refuse(
      context,
      'SUTRA.DIALECT.VALUE_INVALID',
      name,
      `the name ${shown(name.text)} of a channel ${fault}`,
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
