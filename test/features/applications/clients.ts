/** The three clients behind one face, so that each story is told for all. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { createClient } from '../../../worker/index.ts';
import { hasPython, PYTHON_ENV, pythonFile } from '../../python/python.ts';

type Options = { readonly signal?: AbortSignal } & Record<string, unknown>;
export type Call = (
  settings: object,
  method: string,
  args: unknown[],
  options?: Options,
) => Promise<Record<string, unknown>>;

function python(kind: 'blocking' | 'async'): Call {
  return async (settings, method, args, { signal, ...options } = {}) => {
    const call = JSON.stringify([kind, settings, method, args, options]);
    const run = promisify(execFile)('python3', [pythonFile('application_call.py'), call], {
      env: PYTHON_ENV,
    });
    signal?.addEventListener('abort', () => run.child.stdin.write('\n'));
    const { result, error } = JSON.parse((await run).stdout);
    if (error !== undefined) throw Object.assign(new Error(), error);
    return result;
  };
}

export const CLIENTS: Readonly<Record<string, Call>> = {
  TypeScript: (settings, method, args, options) => createClient(settings)[method](...args, options),
  ...(hasPython && { Python: python('blocking'), 'async Python': python('async') }),
};
