/** Reads options such as `--header 'Authorization: Bearer env:NAME'`, which add a header to each request to the engine. */
import { InvalidArgumentError } from 'commander';
import { EngineError } from '../../base/engine-error.ts';
import type { SecretSource } from '../../config/secrets.ts';
import type { CliCode } from '../codes.ts';

export interface HeaderOption {
  readonly name: string;
  /** This text precedes the secret, such as `Bearer `. Without a secret, it is the header's whole value. */
  readonly text: string;
  /** The reference is `env:NAME` or `secret:NAME`, or null if the header has no secret. */
  readonly reference: string | null;
}

const SHAPE = /^([\w!#$%&'*+.^`|~-]+):[ \t]*([\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?)[ \t]*$/;
const REFERENCE = /^((?:[A-Za-z]+ )?)((?:env|secret):[\w.-]+)$/;
const secretHeaders: ReadonlySet<string> = new Set([
  'authorization',
  'proxy-authorization',
  'cookie',
  'x-api-key',
]);
/** The client sets these headers itself, so `--header` refuses them. */
const ownHeaders: ReadonlySet<string> = new Set([
  'content-type',
  'content-length',
  'transfer-encoding',
  'connection',
  'host',
]);

/** Parses one `--header` option, and appends it to the earlier ones. */
export function readHeader(text: string, before: readonly HeaderOption[] = []): readonly HeaderOption[] {
  const [, name = '', value = ''] = SHAPE.exec(text) ?? [];
  const lowerName = name.toLowerCase();
  // No error message quotes the value, because it may be a secret.
  if (name === '') throw new InvalidArgumentError("It must be 'Name: value'.");
  if (ownHeaders.has(lowerName)) throw new InvalidArgumentError(`${name} is set by the client itself.`);
  if (before.some((header) => header.name === lowerName))
    throw new InvalidArgumentError(`${name} is there twice.`);
  const [, prefix = '', reference = null] = REFERENCE.exec(value) ?? [];
  if (reference === null && secretHeaders.has(lowerName)) {
    throw new InvalidArgumentError(
      `${name} must be a reference, such as '${name}: Bearer env:NAME': a command line can be seen by others.`,
    );
  }
  return [...before, { name: lowerName, text: reference === null ? value : prefix, reference }];
}

/**
 * Resolves the headers' secrets on each call, because secrets can be rotated.
 * @throws EngineError SUTRA.CLI.CREDENTIAL_MISSING
 */
export function resolveHeaders(
  headers: readonly HeaderOption[],
  secrets: SecretSource,
): Record<string, string> {
  return Object.fromEntries(
    headers.map(({ name, text, reference }) => {
      if (reference === null) return [name, text];
      const found = secrets.resolve(reference);
      if (found.ok) return [name, `${text}${found.secret.trim()}`];
      const code: CliCode = 'SUTRA.CLI.CREDENTIAL_MISSING';
      throw new EngineError(code, `the header ${name} has no value: ${found.message}`);
    }),
  );
}

/** Returns the names of the environment variables from which the headers take secrets. */
export function credentialVariables(headers: readonly HeaderOption[]): readonly string[] {
  return headers.flatMap(({ reference }) =>
    reference?.startsWith('env:') === true ? [reference.slice('env:'.length)] : [],
  );
}
