/**
 * A command gets this process's environment, plus the task's ids and headers.
 *
 * It inherits no variable that begins with `SUTRA_`, no admin key and no credential of this process.
 * `SUTRA_HEADERS` has all headers as JSON. Each header also gets its own variable, if that variable's name is unique.
 */
import { traceHeaders, type TaskInput } from './task-input.ts';

const OWN_PREFIX = 'SUTRA_';
/** The other commands read the admin key from this variable by default. */
const ADMIN_KEY_VARIABLE = 'ADMIN_API_KEY';
/** Linux has room for 128 KiB in one variable; a system may have less for all of them together. */
export const MAX_HEADERS_BYTES = 65_536;

type Environment = Readonly<Record<string, string>>;

/** Removes the engine's variables from an environment. `credentialVariables` names further variables that hold secrets. */
export function inheritedEnvironment(
  own: Readonly<Record<string, string | undefined>>,
  credentialVariables: readonly string[],
): Environment {
  const withheld = new Set([ADMIN_KEY_VARIABLE, ...credentialVariables]);
  return Object.fromEntries(
    Object.entries(own).flatMap(([name, value]) =>
      value === undefined || name.startsWith(OWN_PREFIX) || withheld.has(name) ? [] : [[name, value]],
    ),
  );
}

/** Returns null if the headers are too large for an environment. */
export function taskEnvironment(task: TaskInput): Environment | null {
  const headers = JSON.stringify(task.headers);
  if (Buffer.byteLength(headers) > MAX_HEADERS_BYTES) return null;
  return {
    ...headerVariables(task.headers),
    // OpenTelemetry reads the trace context from TRACEPARENT and TRACESTATE.
    ...Object.fromEntries(traceHeaders(task).map(([name, value]) => [name.toUpperCase(), value])),
    SUTRA_HEADERS: headers,
    SUTRA_TASK_ID: task.id,
    SUTRA_CHANNEL: task.channel,
    SUTRA_INSTANCE_ID: task.instanceId,
    SUTRA_IDEMPOTENCY_KEY: task.idempotencyKey,
    SUTRA_ATTEMPTS: String(task.attempts),
    SUTRA_RETRIES: String(task.retries),
    SUTRA_CONTENT_TYPE: task.contentType,
    ...(task.deadline === null ? {} : { SUTRA_DEADLINE: task.deadline }),
  };
}

/** Returns a variable for each header, except for headers whose variable names collide or whose value has a NUL. */
function headerVariables(headers: Readonly<Record<string, string>>): Environment {
  const entries = Object.entries(headers).map(([name, value]) => [variableOf(name), value] as const);
  const counts = new Map<string, number>();
  for (const [variable] of entries) counts.set(variable, (counts.get(variable) ?? 0) + 1);
  return Object.fromEntries(
    entries.filter(([variable, value]) => counts.get(variable) === 1 && !value.includes('\0')),
  );
}

/** Turns a header's name such as `x-order.id` into `SUTRA_HEADER_X_ORDER_ID`. */
function variableOf(header: string): string {
  return `${OWN_PREFIX}HEADER_${header.replaceAll(/[^A-Za-z0-9]/g, '_').toUpperCase()}`;
}
