/**
 * Names what an upgrade would change for a task. It compares the stored policy with the one that the replay would write, and
 * the two channels, field by field. So a field that is added later is compared too, and is shown by its key until it has a name.
 */
import { withSortedKeys } from '../../definitions/data/formats/compile-schema.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { serviceOf } from '../../definitions/model/service-policy.ts';
import { DEFAULT_TERMS } from '../../definitions/model/task-contract.ts';
import { contractDocumentOf } from '../../definitions/package/contract-document.ts';
import { termsOf } from '../store/tasks/stored-terms.ts';

interface Standing {
  /** The model is null if its deployment is gone. */
  readonly model: PackageModel | null;
  readonly channel: string;
  readonly policy: object;
}

/** A field has no name here if an upgrade leaves it unchanged (`UPGRADE_TASK`), or if it is compared through another field. */
const NAMES: Readonly<Record<string, string | null>> = {
  input: 'input schema',
  output: 'output schema',
  timeoutMs: 'timeout',
  backoff: 'retry policy',
  retryTimeoutMs: 'retry delay',
  lockDurationMs: 'lock duration',
  lostLock: 'lost-lock',
  badResult: 'bad-result',
  onTerminal: 'on-terminal',
  isReplayForbidden: 'replay safety',
  policyVersion: 'policy version',
  stickyMs: 'sticky',
  keyLimit: 'limits for each key',
  delayMs: null,
  contract: null,
  retries: null,
  priority: null,
  fairnessKey: null,
  terminalWaitId: null,
  isUndoable: null,
  isInterrupted: null,
  outlastsDeadline: null,
  overdue: null,
  catchesUnknown: null,
  terms: null,
  isInDoubt: null,
  doubt: null,
  probe: null,
  terminalPartId: null,
  // Release 0.8.0 stored these two, which hold for every task.
  hasFreeProbes: null,
  mayChain: null,
  // Releases before 0.9.0 stored this mark, which nothing reads.
  wasToldToStop: null,
};

export function upgradeChanges(now: Standing, upgraded: Standing): readonly string[] {
  const [before, after] = [fieldsOf(now), fieldsOf(upgraded)];
  // Release 0.2.0 recorded no policy version, so the version is not compared for its jobs.
  after['policyVersion'] = before['policyVersion'] === undefined ? undefined : after['policyVersion'];
  return Object.keys({ ...before, ...after })
    .filter((key) => NAMES[key] !== null && comparableJson(before[key]) !== comparableJson(after[key]))
    .map((key) => NAMES[key] ?? key);
}

function fieldsOf({ model, channel: name, policy }: Standing): Record<string, unknown> {
  const channel = model?.channels.get(name);
  const declared = model &&
    channel && { ...contractDocumentOf(model, channel), ...channel.task, service: serviceOf(channel) };
  // The database stores the terms in another order, and the defaults give the names theirs.
  return { ...declared, ...policy, ...DEFAULT_TERMS, ...termsOf(policy) };
}

function comparableJson(value: unknown): string {
  return JSON.stringify(value instanceof Map ? Object.fromEntries(value) : (value ?? null), withSortedKeys);
}
