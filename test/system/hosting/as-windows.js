/**
 * Load this with `--import` to give the project's own modules the paths of Windows: they get Node's `path.win32`, and a file
 * system that takes and returns backslashes. `process.platform` is `win32`. The kernel and the shell stay what they are.
 */
import fs from 'node:fs';
import { register } from 'node:module';

/** On Node 20, `os.devNull` follows the changed platform. */
const NULL_DEVICE = String.raw`\\.\nul`;

function toSlashes(value) {
  if (value === NULL_DEVICE) return '/dev/null';
  return typeof value === 'string' && !/[\n{]/.test(value) ? value.replaceAll('\\', '/') : value;
}

function withBackslashes(api) {
  const wrap = (name, real) => {
    if (typeof real !== 'function' || /^[A-Z]/.test(name)) return real;
    if (name === 'realpath') return async (path) => (await real(toSlashes(path))).replaceAll('/', '\\');
    return (path, second, ...rest) =>
      real(toSlashes(path), /^(?:cp|copyFile|rename)/.test(name) ? toSlashes(second) : second, ...rest);
  };
  return Object.fromEntries(Object.entries(api).map(([name, real]) => [name, wrap(name, real)]));
}

globalThis.windowsFiles = {
  'node:fs': withBackslashes(fs),
  'node:fs/promises': withBackslashes(fs.promises),
};

const asModule = (source) => `data:text/javascript,${encodeURIComponent(source)}`;
const replaced = { 'node:path': 'node:path/win32' };
for (const [name, api] of Object.entries(globalThis.windowsFiles))
  replaced[name] = asModule(
    `export const { ${Object.keys(api).join()} } = globalThis.windowsFiles['${name}'];`,
  );

register(
  asModule(`export const resolve = (name, context, next) =>
    next((context.parentURL?.includes('/node_modules/') ? undefined : ${JSON.stringify(replaced)}[name]) ?? name, context);`),
);
Object.defineProperty(process, 'platform', { value: 'win32' });
