/** Formats a task for an operator, with its input. The last error is never cut. */
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { rowOf, shown, stringField, type Row } from '../../client/row.ts';
import { effectOf, taskState } from '../columns.ts';
import { cut, formatSheet, onOneLine, type Fact } from '../table.ts';
import { instantWithAge } from '../time.ts';

/** This much base64 is enough to recognise a binary format. `--json` has the whole body. */
const MAX_BASE64 = 60;

export function formatTask(task: Row, nowMs: number, width: number | null): string {
  const instant = (name: string): readonly string[] => {
    const text = instantWithAge(stringField(task, name), nowMs);
    return text === '' ? [] : [text];
  };
  const owner = stringField(task, 'lockOwner');
  const headers = Object.entries(rowOf(task, 'headers') ?? {});
  const facts: readonly Fact[] = [
    ['task', [shown(task, 'id')]],
    ['state', [taskState(task)]],
    ['channel', [shown(task, 'channel')]],
    ['instance', [shown(task, 'instanceId')]],
    ['element', [`${shown(task, 'elementId')} of process ${shown(task, 'processId')}`]],
    ['package', [`${shown(task, 'tenant')}/${shown(task, 'module')}/${shown(task, 'version')}`]],
    ['deployment', [shown(task, 'deploymentId')]],
    ['key', [shown(task, 'idempotencyKey')]],
    ['effect', [effectOf(task) ?? []].flat()],
    ['parked', instant('createdAt')],
    ['attempts', [shown(task, 'attempts')]],
    ['retries left', [shown(task, 'retries')]],
    ['priority', [shown(task, 'priority')]],
    ['worker', owner === null ? [] : [`${owner}, since ${shown(task, 'lockedAt')}`]],
    ['lock expires', instant('lockExpiresAt')],
    ['fetchable', taskState(task) === 'waiting' ? instant('visibleAt') : []],
    ['deadline', instant('deadline')],
    ['terminal', instant('failedAt')],
    ['headers', headers.map(([name, value]) => `${name}: ${String(value)}`)],
    ['content', [shown(task, 'contentType')]],
    ['body', bodyLines(task)],
  ];
  const sheet = formatSheet(facts, width);
  const error = stringField(task, 'lastError');
  if (error === null) return sheet;
  const details = (stringField(task, 'lastErrorDetails') ?? '').split(/\r?\n/).map(onOneLine);
  return `${sheet}\n\nLAST ERROR: ${onOneLine(error)}\n${details.map((line) => `  ${line}`.trimEnd()).join('\n')}`.trimEnd();
}

/** Formats a task's `body`, which is JSON or text, or else its `bodyBase64`. */
export function bodyLines(task: Row): readonly string[] {
  const { body } = task;
  if (body === undefined) return [`${cut(shown(task, 'bodyBase64'), MAX_BASE64)} (base64)`];
  return typeof body === 'string' ? body.split(/\r?\n/) : [toPlainJson(body)];
}
