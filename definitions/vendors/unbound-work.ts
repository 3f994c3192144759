/** Handles tasks with no implementation, or with another engine's code. They are refused unless package.yaml makes them external. */
import { shown } from '../data/xml/shown.ts';
import { type Written, part, trimmed } from '../data/xml/source-text.ts';
import { describeCode, type WrittenCode } from './camunda7/code-work.ts';
import { type DialectContext, labelOf, textAt } from './dialect-context.ts';
import type { ElementDraft } from './element-draft.ts';
import { makeCall, bindPlaceholder } from './task-drafts.ts';

/** Describes a task's work as the author's file gives it. */
export interface UnboundWork {
  /** Findings name the work with this text, such as `class "org.example.Pay"`. */
  readonly what: string;
  readonly at: Written;
  /** The worker's channel. If it is null, the channel is named after the process and the element. */
  readonly channel: Written | null;
  /** Describes the code to the worker. It is absent if the file names no code. */
  readonly code?: () => WrittenCode;
  /** The variable that takes the value of the code. */
  readonly result?: Written | null;
}

const REMEDY =
  'make it an external task (camunda:type="external" camunda:topic="…", or implementation="channel:…") and run its code in a worker';

/** Refuses the task or leaves it to workers. Returns whether it has become an external task. */
export function bindUnbound(context: DialectContext, draft: ElementDraft, work: UnboundWork): boolean {
  const { report } = context;
  const place = { ...work.at.place(), ...(draft.id === '' ? {} : { elementId: draft.id }) };
  if (context.unboundTasks === 'refuse') {
    const message = `${work.what} of ${labelOf(draft.base)} is code of another engine and is not run; ${REMEDY}; or say unbound-tasks: external-task in package.yaml`;
    report.at('SUTRA.DIALECT.CODE_NOT_EXECUTED', place, message);
    bindPlaceholder(context, draft);
    return false;
  }
  const shared = context.codeChannel === null ? null : textAt(context, draft.base, context.codeChannel);
  const channel = shared ?? work.channel ?? ownChannel(context, draft);
  const message = `${labelOf(draft.base)} is an external task on the channel ${shown(channel.text)}: a worker does what ${work.what} did`;
  report.warningAt('SUTRA.DIALECT.TASK_UNBOUND', place, message);
  makeCall(context, draft, channel);
  const { at, result = null } = work;
  const isDescribed = shared !== null || (context.isCamunda7 && work.code !== undefined);
  if (isDescribed) {
    const { facts, operands }: WrittenCode = work.code?.() ?? { facts: { kind: 'other' }, operands: [] };
    const more = { ...(result && { resultVariable: result.text }), ...context.listener };
    describeCode(context, draft, at, { facts: { ...facts, ...more }, operands });
  } else if (result !== null) draft.addExtension(context.make.q('output', result, { variable: result }));
  return true;
}

export function ownChannel(context: DialectContext, draft: ElementDraft): Written {
  const ids = [context.processId, draft.id].filter((id) => id !== '');
  return textAt(context, draft.base, ids.join('.'));
}

/** Names a channel after a class or a bean. It returns null for an expression that is more than a bean's name. */
export function channelOfCode(code: Written): Written | null {
  const name = trimmed(code);
  if (/^[\w$.-]{1,255}$/.test(name.text)) return name;
  const [, bean] = /^[$#]\{\s*([\w.-]{1,255})\s*\}$/.exec(name.text) ?? [];
  if (bean === undefined) return null;
  const start = name.text.indexOf(bean, 2);
  return part(name, start, start + bean.length);
}
