/** All commands that call a running engine share these flags, environment variables, credentials and proxy settings. */
import { readFileSync } from 'node:fs';
import { InvalidArgumentError, Option, type Command } from 'commander';
import { EngineError } from '../../base/engine-error.ts';
import { nodeFetch } from '../../base/http/node-fetch.ts';
import { processEnvironment, processSecrets } from '../../config/load.ts';
import type { CliCode } from '../codes.ts';
import { readHeader, resolveHeaders, type HeaderOption } from './credentials.ts';
import { EngineClient } from './engine-client.ts';
import { adminKey, credentialOf, withSignInOptions, type SignInOptions } from './sign-in.ts';

export interface EngineOptions extends SignInOptions {
  readonly url: URL;
  readonly header?: readonly string[];
}

const DEFAULT_URL = 'http://127.0.0.1:8080';

export function withEngineOptions(command: Command): Command {
  command
    .addOption(
      new Option('--url <url>', 'the engine')
        .env('ENGINE_URL')
        .argParser(httpUrl)
        .default(new URL(DEFAULT_URL), DEFAULT_URL),
    )
    .option(
      '--header <header>',
      "sent to the engine with each call, as 'Authorization: Bearer env:NAME'; may be repeated",
      (text: string, before: readonly string[] | undefined) => [...(before ?? []), text],
    )
    .hook('preAction', () => {
      // The option's own parser cannot check this, because commander prints a refused value, which may be a credential.
      try {
        headersOf(command.opts());
      } catch (error) {
        if (!(error instanceof InvalidArgumentError)) throw error;
        command.error(`error: option '--header <header>' is invalid. ${error.message}`);
      }
    });
  return withSignInOptions(command, httpUrl);
}

export function httpUrl(text: string): URL {
  if (/^https?:/i.test(text) && URL.canParse(text)) return new URL(text);
  throw new InvalidArgumentError('It must be an http or https URL.');
}

export function headersOf({ header = [] }: Pick<EngineOptions, 'header'>): readonly HeaderOption[] {
  return header.reduce<readonly HeaderOption[]>((before, text) => readHeader(text, before), []);
}

/** @throws EngineError SUTRA.CLI.CREDENTIAL_MISSING */
export function engineFetch(): typeof fetch {
  const environment = processEnvironment();
  const read = (name: string): Buffer => {
    try {
      return readFileSync(environment[name] ?? '');
    } catch (cause) {
      const code: CliCode = 'SUTRA.CLI.CREDENTIAL_MISSING';
      throw new EngineError(code, `${name} names no file that can be read`, { cause });
    }
  };
  const [cert, key] = ['ENGINE_TLS_CERT_FILE', 'ENGINE_TLS_KEY_FILE'] as const;
  const hasCertificate = environment[cert] !== undefined || environment[key] !== undefined;
  return nodeFetch((name) => environment[name], hasCertificate ? { cert: read(cert), key: read(key) } : {});
}

/** @throws EngineError SUTRA.CLI.CREDENTIAL_MISSING */
export function clientOf(options: EngineOptions): EngineClient {
  const secrets = processSecrets();
  return new EngineClient({
    url: options.url,
    key: credentialOf(options, secrets) ?? adminKey(options, secrets),
    adminKey: adminKey(options, secrets),
    headers: resolveHeaders(headersOf(options), secrets),
    fetch: engineFetch(),
  });
}
