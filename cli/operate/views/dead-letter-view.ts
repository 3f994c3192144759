/** Formats a dead letter for an operator. The reason for its refusal is never cut. */
import { rowOf, shown, stringField, type Row } from '../../client/row.ts';
import { formatSheet, onOneLine, type Fact } from '../table.ts';
import { instantWithAge } from '../time.ts';
import { bodyLines } from './task-view.ts';

export function formatDeadLetter(letter: Row, nowMs: number, width: number | null): string {
  const given = (name: string): readonly string[] => {
    const text = shown(letter, name);
    return text === '' ? [] : [text];
  };
  const headers = Object.entries(rowOf(letter, 'headers') ?? {});
  const startEvent = stringField(letter, 'startEventId');
  const facts: readonly Fact[] = [
    ['dead letter', [shown(letter, 'id')]],
    ['kind', [shown(letter, 'kind')]],
    ['module', [`${shown(letter, 'tenant')}/${shown(letter, 'module')}`]],
    ['channel', given('channel')],
    ['key', given('messageKey')],
    ['signal', given('signalName')],
    ['start', startEvent === null ? [] : [`${startEvent} of process ${shown(letter, 'processId')}`]],
    ['deployment', given('deploymentId')],
    ['refused', [`${shown(letter, 'attempts')} times`]],
    ['kept', [instantWithAge(stringField(letter, 'createdAt'), nowMs)]],
    ['last refused', [instantWithAge(stringField(letter, 'updatedAt'), nowMs)]],
    ['headers', headers.map(([name, value]) => `${name}: ${String(value)}`)],
    ['content', given('contentType')],
    ['body', stringField(letter, 'kind') === 'timer' ? [] : bodyLines(letter)],
  ];
  const reason = `${shown(letter, 'code')}\n  ${onOneLine(shown(letter, 'message'))}`;
  return `${formatSheet(facts, width)}\n\nREFUSED: ${reason}`;
}
