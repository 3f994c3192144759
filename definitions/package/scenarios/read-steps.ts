/** This file reads a scenario's inputs and the passing of time: `start`, `signal` and `send` at the top, then `later` in order. */
import { isBase64 } from '../../../base/base64.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { parseTimerText } from '../../model/time/timer-text.ts';
import type { YamlEntry } from '../../notations/yaml/reader.ts';
import type { ScenarioCode } from './codes.ts';
import { readAnswerStep } from './read-answers.ts';
import type { AfterStep, CompleteStep, ScenarioStep, SendStep, SignalStep, StartStep } from './scenario.ts';
import { contextOf, entriesOf, textsOf, valueOf, refuseTogether } from './yaml-values.ts';

export const laterKinds = ['after', 'send', 'start', 'signal', 'complete', 'answer'] as const;

export function readSteps(root: YamlEntry): readonly ScenarioStep[] {
  const steps: ScenarioStep[] = [
    ...readOne(root, 'start'),
    ...readOne(root, 'signal'),
    ...readOne(root, 'send'),
    ...(root.entries('later', (index) => `step ${String(index + 1)} of later`) ?? []).flatMap(readLater),
  ];
  if (steps.length === 0 && root.file.findings.length === 0) {
    root.error(
      root.file.codes.keyMissing,
      'the scenario needs something that happens: send, start, signal or later',
    );
  }
  return steps;
}

function readLater(entry: YamlEntry): readonly ScenarioStep[] {
  entry.refuseUnknownKeys(laterKinds);
  const [kind, ...others] = laterKinds.filter((key) => entry.has(key));
  if (kind === undefined) {
    entry.error(entry.file.codes.keyMissing, `${entry.what} needs one of ${laterKinds.join(', ')}`);
    return [];
  }
  if (others.length > 0) {
    const code: ScenarioCode = 'SUTRA.SCENARIO.KEY_CONFLICT';
    entry.error(code, `${entry.what} has ${[kind, ...others].join(' and ')}; write one step for each`);
  }
  return readOne(entry, kind);
}

function readOne(entry: YamlEntry, kind: (typeof laterKinds)[number]): readonly ScenarioStep[] {
  if (kind === 'after') return readAfter(entry);
  return entriesOf(entry, kind, (index) => (index === 0 ? kind : `${kind} ${String(index + 1)}`)).map(
    (step) => {
      switch (kind) {
        case 'send':
          return readSend(step);
        case 'start':
          return readStart(step);
        case 'signal':
          return readSignal(step);
        case 'complete':
          return readComplete(step);
        case 'answer':
          return readAnswerStep(step, requireText(step, 'channel'));
      }
    },
  );
}

function readAfter(entry: YamlEntry): readonly AfterStep[] {
  const text = entry.text('after');
  if (text === undefined) return [];
  const duration = parseTimerText('duration', text);
  const place = entry.file.place(entry.at('after'));
  if (typeof duration !== 'string' && duration.kind === 'duration')
    return [{ ...duration, kind: 'after', place }];
  const message = `after is ${quoteText(text)}; it must be an ISO-8601 duration such as PT5M`;
  entry.error(entry.file.codes.valueInvalid, message, 'after');
  return [];
}

function readSend(entry: YamlEntry): SendStep {
  entry.refuseUnknownKeys([
    ...[
      'channel',
      'body',
      'text',
      'base64',
      'content-type',
      'headers',
      'type',
      'refused',
      'duplicate',
      'buffered',
    ],
  ]);
  refuseTogether(entry, ['body', 'text', 'base64']);
  refuseTogether(entry, ['refused', 'duplicate', 'buffered']);
  const type = entry.text('type');
  const { contentType, body } = readBody(entry);
  return {
    kind: 'send',
    channel: requireText(entry, 'channel'),
    contentType: entry.text('content-type') ?? contentType,
    body,
    headers: { ...textsOf(entry, 'headers'), ...(type === undefined ? {} : { 'ce-type': type }) },
    becomes: readBecomes(entry),
    place: entry.place,
  };
}

function readBecomes(entry: YamlEntry): SendStep['becomes'] {
  const refused = entry.text('refused');
  if (refused !== undefined) return { refused };
  if (entry.boolean('buffered') === true) return 'buffered';
  return entry.boolean('duplicate') === true ? 'duplicate' : 'accepted';
}

function readBody(entry: YamlEntry): { readonly contentType: string; readonly body: Uint8Array } {
  const encoder = new TextEncoder();
  const text = entry.text('text');
  if (text !== undefined) return { contentType: 'text/plain; charset=utf-8', body: encoder.encode(text) };
  const base64 = entry.text('base64');
  if (base64 === undefined) {
    return { contentType: 'application/json', body: encoder.encode(valueOf(entry, 'body')?.json ?? 'null') };
  }
  if (!isBase64(base64))
    entry.error(entry.file.codes.valueInvalid, `base64 of ${entry.what} is no base64`, 'base64');
  const bytes = isBase64(base64)
    ? Uint8Array.from(atob(base64), (char) => char.charCodeAt(0))
    : new Uint8Array();
  return { contentType: 'application/octet-stream', body: bytes };
}

function readStart(entry: YamlEntry): StartStep {
  entry.refuseUnknownKeys(['process', 'variables', 'business-key']);
  const businessKey = entry.text('business-key');
  return {
    kind: 'start',
    process: requireText(entry, 'process'),
    // The business key becomes a variable, as in POST /sutra/processes/{id}/start.
    variables: {
      ...contextOf(entry, 'variables'),
      ...(businessKey === undefined ? {} : { businessKey }),
    },
    place: entry.place,
  };
}

function readSignal(entry: YamlEntry): SignalStep {
  entry.refuseUnknownKeys(['name', 'payload']);
  const payload = valueOf(entry, 'payload')?.value ?? null;
  return { kind: 'signal', name: requireText(entry, 'name'), payload, place: entry.place };
}

function readComplete(entry: YamlEntry): CompleteStep {
  entry.refuseUnknownKeys(['element', 'user', 'variables']);
  const user = entry.text('user');
  const variables = contextOf(entry, 'variables') ?? {};
  const element = requireText(entry, 'element');
  return { kind: 'complete', element, ...(user !== undefined && { user }), variables, place: entry.place };
}

/** Returns the key's string. A missing key is reported and gives an empty string, since the file will not run. */
export function requireText(entry: YamlEntry, key: string): string {
  if (!entry.has(key)) entry.missing(key);
  return entry.text(key) ?? '';
}
