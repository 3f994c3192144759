/** This file turns triggers into BPMN's event definitions and their extensions. */
import type { XmlElement } from '../../../data/xml/document.ts';
import type { FlowTimer, Trigger } from '../flow.ts';
import { generated, type BuildContext } from './context.ts';
import { aliasesOf, outputOf, sourceOf } from './vocabulary.ts';

export interface TriggerParts {
  /** These extension elements belong to the event, and not to its event definition. */
  readonly extensions: readonly XmlElement[];
  readonly definition: XmlElement;
}

const TIMES = { after: 'timeDuration', at: 'timeDate', every: 'timeCycle' } as const;

export function timerOf({ make }: BuildContext, { kind, value, calendar }: FlowTimer): XmlElement {
  const extensions =
    calendar === undefined
      ? []
      : [make.bpmn('extensionElements', calendar, {}, [make.q('calendar', calendar, { name: calendar })])];
  return make.bpmn('timerEventDefinition', value, {}, [...extensions, make.bpmnText(TIMES[kind], value)]);
}

export function triggerOf(context: BuildContext, trigger: Trigger): TriggerParts {
  const { make, roots } = context;
  switch (trigger.kind) {
    case 'message': {
      const { source, aliases } = trigger;
      return {
        extensions: [sourceOf(make, source), ...aliasesOf(make, aliases)],
        definition: make.bpmn('messageEventDefinition', generated(source.channel.place)),
      };
    }
    case 'timer': {
      const { timer, overlap } = trigger;
      return {
        extensions: overlap === undefined ? [] : [make.q('schedule', overlap, { overlap })],
        definition: timerOf(context, timer),
      };
    }
    case 'signal': {
      const signalRef = roots.reference('signal', trigger.signal);
      return {
        extensions: outputOf(make, trigger.variable),
        definition: make.bpmn('signalEventDefinition', trigger.signal, { signalRef }),
      };
    }
    case 'condition': {
      const condition = make.bpmnText('condition', trigger.condition);
      return {
        extensions: [],
        definition: make.bpmn('conditionalEventDefinition', trigger.condition, {}, [condition]),
      };
    }
  }
}
