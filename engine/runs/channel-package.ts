/**
 * The package that stands for a channel without a deployment. Schemas, policies and queues then treat it like any other
 * channel, and a contract is checked by the same rules whether it is deployed or published.
 */
import { formatDuration } from '../../base/iso8601.ts';
import { canonicalJson } from '../../definitions/data/values/canonical-json.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import type { Backoff, TaskEffect } from '../../definitions/model/task-contract.ts';

export interface ChannelAddress {
  readonly tenant: string;
  readonly module: string;
  readonly channel: string;
}

/** A field is null if the contract does not declare it. */
export interface ContractDraft {
  readonly inputSchema: Value;
  readonly outputSchema: Value;
  readonly effect: TaskEffect | null;
  readonly timeoutMs: number | null;
  readonly backoff: Backoff | null;
  readonly service: string | null;
  readonly isReplayForbidden: boolean;
}

/** Returns the text of each file by its path. Equal contracts give equal files, and a null contract gives a plain channel. */
export function channelPackage(
  { tenant, module, channel }: ChannelAddress,
  contract: ContractDraft | null,
): Readonly<Record<string, string>> {
  const schemas = { input: contract?.inputSchema ?? null, output: contract?.outputSchema ?? null };
  const entry = {
    name: channel,
    transport: 'pull',
    codec: schemas.output === null ? undefined : 'urn:output',
    task: contract === null ? undefined : taskOf(contract),
  };
  // The YAML files are written as JSON, which is valid YAML.
  const files: Record<string, string> = {
    'package.yaml': JSON.stringify({
      labels: { tenant, module, version: contract === null ? 'runs' : 'published' },
    }),
    'channels.yaml': JSON.stringify({ channels: [entry] }),
  };
  for (const [name, schema] of Object.entries(schemas)) {
    if (schema !== null) files[`schemas/${name}/default.json`] = canonicalJson(schema);
  }
  return files;
}

function taskOf({
  inputSchema,
  effect,
  timeoutMs,
  backoff,
  service,
  isReplayForbidden,
}: ContractDraft): object {
  return {
    service: service ?? undefined,
    input: inputSchema === null ? undefined : 'urn:input',
    effect: effect ?? undefined,
    timeout: timeoutMs === null ? undefined : formatDuration(timeoutMs),
    'lost-lock': effect === 'once' ? undefined : 'spends',
    'bad-result': 'terminal',
    replay: isReplayForbidden ? 'forbidden' : undefined,
    backoff: backoff === null ? undefined : backoffOf(backoff),
  };
}

function backoffOf({ maxAttempts, initialMs, multiplier, maxMs, jitterPercent }: Backoff): object {
  const [initial, max] = [formatDuration(initialMs), formatDuration(maxMs)];
  return { 'max-attempts': maxAttempts, initial, multiplier, max, jitter: jitterPercent };
}
