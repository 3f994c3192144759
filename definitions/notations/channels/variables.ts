/**
 * `${NAME}` and `${NAME:default}` in a channel. They are replaced in the file's nodes before the channel is read, so a
 * value passes the same checks as written text.
 *
 * V1 A value changes an address or a name, never what kind of channel it is. So the rest of a package is checked once,
 *    without values, and holds in every environment.
 * V2 Without a value or a default, a valid stand-in takes its place. It is under `.invalid`, which names no host.
 */
import { isMap, isScalar, isSeq, type ParsedNode, type Scalar } from 'yaml';
import { formSchema } from '../yaml/forms.ts';
import { ANY_KEY, keysOf, type Schema } from '../yaml/schema.ts';
import type { YamlMapping } from '../yaml/value.ts';
import { channelFields } from './channel-keys.ts';
import { INVALID, TAKES_SECRET, TAKES_VARIABLES, VARIABLE } from './kinds.ts';
import { transportKindOf } from './transports.ts';

export type VariableValue =
  | { readonly ok: true; readonly secret: string }
  | { readonly ok: false; readonly isForbidden: boolean; readonly message: string };

/** Holds the rules for `channels.yaml` that come from `package.yaml` and from the engine. */
export interface PackageRules {
  /** The environment variables that the package declares, or `any` if that list is not available. */
  readonly environment?: ReadonlySet<string> | 'any' | undefined;
  readonly isOriginalFormat?: boolean | undefined;
  /** Reads an environment variable. It is absent where there is no environment, as in lint and in scenarios. */
  readonly readVariable?: (name: string) => VariableValue;
}

export const VARIABLE_UNSET = 'SUTRA.CHANNELS.VARIABLE_UNSET';

/** Returns the paths, such as `request/query/*`, of the keys whose schemas have this comment. */
function pathsMarked(comment: string, schema: Schema): string[] {
  return keysOf(schema).flatMap(([key, inner]) =>
    inner['$comment'] === comment ? key : pathsMarked(comment, inner).map((path) => `${key}/${path}`),
  );
}

const CHANNEL_SCHEMA = formSchema({ fields: channelFields, rules: {} });
const VARIABLE_KEYS = new Set(pathsMarked(TAKES_VARIABLES, CHANNEL_SCHEMA));
/** Under these keys, the original format uses `${NAME}` for a reference to a secret. */
const SECRET_KEYS = new Set(pathsMarked(TAKES_SECRET, CHANNEL_SCHEMA));

const STAND_INS: Readonly<Record<string, string>> = {
  host: 'unset.invalid',
  port: '1',
  'bootstrap.servers': 'unset.invalid:9092',
  'auth/token-url': 'https://unset.invalid',
};

export interface VariableUse {
  readonly names: readonly string[];
  readonly hasStandIn: boolean;
}

export function replaceVariables(channel: YamlMapping, rules: PackageRules): VariableUse {
  const names = new Set<string>();
  let hasStandIn = false;
  for (const { value: top } of channel.entries)
    for (const [path, node] of scalarsOf(top.key, top.node)) {
      const written = String(node.value);
      const used = variablesOf(channel, path, node, rules);
      if (used.length === 0) continue;
      let isComplete = true;
      const text = written.replace(VARIABLE, (whole, name: string, fallback: string | undefined) => {
        if (!used.includes(name)) return whole;
        names.add(name);
        const found = rules.readVariable?.(name);
        if (found?.ok === true) return found.secret;
        if (fallback !== undefined && found?.isForbidden !== true) return fallback;
        if (found !== undefined)
          channel.file.error(VARIABLE_UNSET, `\${${name}} has no value: ${found.message}`, node.range[0]);
        [isComplete, hasStandIn] = [false, true];
        return name;
      });
      const value = (isComplete as boolean) ? text : (standInOf(channel, path, written) ?? text);
      node.source = value;
      node.value = path === 'port' && /^\d+$/.test(value) ? Number(value) : value;
      const misreading = misreadingOf(path, written, value);
      if (misreading !== null) channel.file.error(INVALID, misreading, node.range[0]);
    }
  return { names: [...names], hasStandIn };
}

function* scalarsOf(path: string, node: ParsedNode | null): Generator<[string, Scalar.Parsed]> {
  if (isScalar(node) && typeof node.value === 'string' && node.value.includes('${')) yield [path, node];
  if (isSeq(node)) for (const item of node.items) yield* scalarsOf(path, item);
  if (!isMap(node)) return;
  for (const { key, value } of node.items)
    if (isScalar(key)) yield* scalarsOf(`${path}/${String(key.value)}`, value);
}

/** Returns the variables to substitute in one value. Any other `${NAME}` stays literal, with a warning. */
function variablesOf(
  { file }: YamlMapping,
  path: string,
  { value, range: [at] }: Scalar.Parsed,
  { environment, isOriginalFormat }: PackageRules,
): readonly string[] {
  if (SECRET_KEYS.has(path)) return [];
  const text = String(value);
  const isListed = (name: string): boolean =>
    isOriginalFormat === true || environment === 'any' || environment?.has(name) === true;
  const isRead =
    (VARIABLE_KEYS.has(path) || VARIABLE_KEYS.has(path.replace(/[^/]*$/, ANY_KEY))) && !text.startsWith('=');
  const names = [...new Set(Array.from(text.matchAll(VARIABLE), ([, name = '']) => name))];
  for (const name of names.filter((each) => isRead !== isListed(each))) {
    const reason = isRead
      ? `list ${name} under environment in package.yaml to read the variable`
      : 'only addresses and names take variables';
    file.note('warning', 'SUTRA.CHANNELS.VARIABLE_NOT_READ', `\${${name}} stays as it stands; ${reason}`, at);
  }
  const [, broken] = /\$\{(\w+)/.exec(text.replace(VARIABLE, '')) ?? [];
  if (isRead && broken !== undefined && isListed(broken))
    file.error(INVALID, `write \${${broken}} or \${${broken}:default}`, at);
  return isRead ? names.filter(isListed) : [];
}

/** Returns a valid placeholder for a value with unset variables, or undefined if their names can serve as placeholders. */
function standInOf(channel: YamlMapping, path: string, written: string): string | undefined {
  if (path !== 'bind') return STAND_INS[path];
  if (written.startsWith('POST ')) return written.replace(VARIABLE, '$1').replace(/^POST \/?/, 'POST /');
  const transport = String(channel.get('transport')?.scalar);
  const [plain, secure = plain] = transportKindOf({ transport })?.broker?.schemes ?? ['https'];
  return `${secure}://${plain === 'file' ? '/' : ''}unset.invalid`;
}

/** Returns an error message if a variable's value would change the kind of channel or become an expression (V1), or else null. */
function misreadingOf(path: string, written: string, value: string): string | null {
  if (value.startsWith('=')) return 'the value of a variable must not begin with =';
  const isTurned = path === 'bind' && value.startsWith('POST ') && !written.startsWith('POST ');
  return isTurned ? 'a variable may give the path of a bind, but POST must be written out' : null;
}
