/** How every command that speaks to a running engine finds it: the same flags, variables, credentials and proxy. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { EngineError } from '../../base/engine-error.ts';
import { nodeFetch } from '../../base/http/node-fetch.ts';
import { processEnvironment, processSecrets } from '../../config/load.ts';
import type { CliCode } from '../codes.ts';
import { readHeader, resolveHeaders, type HeaderOption } from './credentials.ts';
import { EngineClient } from './engine-client.ts';

export interface EngineOptions {
  readonly url: URL;
  readonly header?: readonly string[];
}

export interface AdminOptions extends EngineOptions {
  readonly apiKeyEnv: string;
}

const DEFAULT_URL = 'http://127.0.0.1:8080';
const DEFAULT_KEY_VARIABLE = 'ADMIN_API_KEY';

export function withEngineOptions(command: Command): Command {
  return command
    .addOption(
      new Option('--url <url>', 'the engine')
        .env('ENGINE_URL')
        .argParser(httpUrl)
        .default(new URL(DEFAULT_URL), DEFAULT_URL),
    )
    .option(
      '--header <header>',
      "sent to the engine with each call, as 'Authorization: Bearer env:NAME'; may be there for several names",
      (text: string, before: readonly string[] | undefined) => [...(before ?? []), text],
    )
    .hook('preAction', () => {
      // Not in the option's own parser: commander shows what that refuses, and this may be a credential.
      try {
        headersOf(command.opts());
      } catch (error) {
        if (!(error instanceof InvalidArgumentError)) throw error;
        command.error(`error: option '--header <header>' is invalid. ${error.message}`);
      }
    });
}

/** For a command that may call admin routes. */
export function withAdminOptions(command: Command): Command {
  return withEngineOptions(command).option(
    '--api-key-env <name>',
    'environment variable that holds the admin key',
    DEFAULT_KEY_VARIABLE,
  );
}

export function httpUrl(text: string): URL {
  if (/^https?:/i.test(text) && URL.canParse(text)) return new URL(text);
  throw new InvalidArgumentError('It must be an http or https URL.');
}

export function headersOf({ header = [] }: Pick<EngineOptions, 'header'>): readonly HeaderOption[] {
  return header.reduce<readonly HeaderOption[]>((before, text) => readHeader(text, before), []);
}

export function engineFetch(): typeof fetch {
  const environment = processEnvironment();
  return nodeFetch((name) => environment[name]);
}

/** @throws EngineError SUTRA.CLI.CREDENTIAL_MISSING */
export function clientOf(options: AdminOptions): EngineClient {
  const secrets = processSecrets();
  const key = secrets.resolve(`env:${options.apiKeyEnv}`);
  const headers = resolveHeaders(headersOf(options), secrets);
  return new EngineClient({
    url: options.url,
    key: key.ok ? key.secret : undefined,
    headers,
    fetch: engineFetch(),
  });
}

/** An engine with open admin routes needs no key, so the usual variable may be missing; one that was named may not. */
export function checkNamedKey({ apiKeyEnv }: AdminOptions): void {
  const found = processSecrets().resolve(`env:${apiKeyEnv}`);
  if (found.ok || apiKeyEnv === DEFAULT_KEY_VARIABLE) return;
  const code: CliCode = 'SUTRA.CLI.KEY_MISSING';
  throw new EngineError(code, `the admin key is missing: ${found.message}`);
}
