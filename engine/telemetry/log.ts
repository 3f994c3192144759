/** The engine's log: one JSON object a line, on standard error. */
import type { Writable } from 'node:stream';
import pino from 'pino';
import { isError } from '../../base/as-error.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { Log } from './observe.ts';

export interface EngineLog extends Log {
  /** Resolves when every line so far was handed to the operating system. */
  flush(): Promise<void>;
}

export type LogFields = Readonly<Record<string, unknown>>;

/** The values of these fields are never logged, as a last safeguard. The names are in lower case, without separators. */
const SECRET_FIELDS: ReadonlySet<string> = new Set([
  'apikey',
  'authorization',
  'body',
  'cookie',
  'headers',
  'locktoken',
  'password',
  'payload',
  'secret',
  'token',
  'variables',
]);

const MAX_CAUSES = 5;

/** Writes to `stream`, or else synchronously to standard error, so that a crash loses no line. */
export function createLog(stream?: Writable): EngineLog {
  const destination = stream ?? pino.destination({ dest: 2, sync: true });
  const logger = pino(
    {
      level: 'info',
      base: { pid: process.pid },
      messageKey: 'event',
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    destination,
  );
  return {
    info: (event, fields = {}) => {
      logger.info(presentable(fields), event);
    },
    warn: (event, fields = {}) => {
      logger.warn(presentable(fields), event);
    },
    error: (event, fields = {}) => {
      logger.error(presentable(fields), event);
    },
    flush: () =>
      new Promise((resolve) => {
        logger.flush(() => {
          resolve();
        });
      }),
  };
}

/** Leaves out the lines below `level`. */
export function withLevel(log: Log, level: keyof Log | 'silent' = 'info'): Log {
  if (level === 'info') return log;
  return {
    info: () => {},
    warn: (event, fields) => level === 'warn' && log.warn(event, fields),
    error: (event, fields) => level !== 'silent' && log.error(event, fields),
  };
}

/** Converts errors to data and hides secrets. It looks only at the top level, because log fields are flat. */
export function presentable(fields: LogFields): Record<string, unknown> {
  const shown: [string, unknown][] = Object.entries(fields).map(([name, value]) => {
    if (SECRET_FIELDS.has(name.toLowerCase().replaceAll(/[-_]/g, ''))) return [name, '[hidden]'];
    return [name, isError(value) ? describeError(value, MAX_CAUSES) : value];
  });
  return Object.fromEntries(shown);
}

/** Describes an error and its causes by code, message and stack. An `EngineError` gets no stack, which would add nothing. */
function describeError(error: Error, causesLeft: number): Record<string, unknown> {
  const described: Record<string, unknown> = { name: error.name, message: error.message };
  if ('code' in error && typeof error.code === 'string') described['code'] = error.code;
  if (!(error instanceof EngineError)) described['stack'] = error.stack;
  if (isError(error.cause) && causesLeft > 0) described['cause'] = describeError(error.cause, causesLeft - 1);
  return described;
}
