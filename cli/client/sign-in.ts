/** A command authenticates with a key or with OAuth client credentials. Secrets come only from the environment. */
import { Option, type Command } from 'commander';
import { EngineError } from '../../base/engine-error.ts';
import type { SecretSource } from '../../config/secrets.ts';
import type { ClientCredentials } from '../../worker/http/auth.ts';
import type { CliCode } from '../codes.ts';

export interface SignInOptions {
  readonly apiKeyEnv?: string;
  readonly tokenUrl?: URL;
  readonly clientId?: string;
  readonly clientSecretEnv?: string;
  readonly tokenScope?: string;
  readonly tokenAudience?: string;
}

const KEY_VARIABLE = 'ENGINE_API_KEY';
const ADMIN_KEY_VARIABLE = 'ADMIN_API_KEY';
const SECRET_VARIABLE = 'ENGINE_CLIENT_SECRET';

export function withSignInOptions(command: Command, parseUrl: (text: string) => URL): Command {
  const tokenUrl = new Option(
    '--token-url <url>',
    'get tokens from this OAuth endpoint instead of sending a key',
  );
  return command
    .option('--api-key-env <name>', `environment variable that holds the key (default: ${KEY_VARIABLE})`)
    .addOption(tokenUrl.env('ENGINE_TOKEN_URL').argParser(parseUrl))
    .addOption(new Option('--client-id <id>', 'the OAuth client').env('ENGINE_CLIENT_ID'))
    .option(
      '--client-secret-env <name>',
      `environment variable that holds its secret (default: ${SECRET_VARIABLE})`,
    )
    .addOption(new Option('--token-scope <scope>', 'the scope to ask for').env('ENGINE_TOKEN_SCOPE'))
    .addOption(
      new Option('--token-audience <audience>', 'the audience to ask for').env('ENGINE_TOKEN_AUDIENCE'),
    );
}

/**
 * Chooses the key that the command line names, else client credentials, else the key in the default variable. It returns
 * undefined if there is none, which is enough while the engine's authentication is off.
 * @throws EngineError SUTRA.CLI.CREDENTIAL_MISSING
 */
export function credentialOf(
  options: SignInOptions,
  secrets: SecretSource,
): string | ClientCredentials | undefined {
  const { apiKeyEnv, tokenUrl, clientId } = options;
  const inherited = secrets.resolve('env:ENGINE_CLIENT_ID');
  // Without a token endpoint, the variable may be another program's.
  const isStray = tokenUrl === undefined && inherited.ok && inherited.secret === clientId;
  if (apiKeyEnv === undefined && (tokenUrl ?? clientId) !== undefined && !isStray)
    return clientCredentials(options, secrets);
  const found = secrets.resolve(`env:${apiKeyEnv ?? KEY_VARIABLE}`);
  return found.ok ? found.secret : undefined;
}

/**
 * Checks that the variable which `--api-key-env` names is set. ADMIN_API_KEY may be unset.
 * @throws EngineError SUTRA.CLI.KEY_MISSING
 */
export function checkNamedKey(
  { apiKeyEnv = ADMIN_KEY_VARIABLE }: SignInOptions,
  secrets: SecretSource,
): void {
  const found = secrets.resolve(`env:${apiKeyEnv}`);
  if (found.ok || apiKeyEnv === ADMIN_KEY_VARIABLE) return;
  const code: CliCode = 'SUTRA.CLI.KEY_MISSING';
  throw new EngineError(code, `the key is missing: ${found.message}`);
}

/** Returns the key from ADMIN_API_KEY, or from the variable that the options name. `sutra work` never falls back on it. */
export function adminKey(
  { apiKeyEnv = ADMIN_KEY_VARIABLE }: SignInOptions,
  secrets: SecretSource,
): string | undefined {
  const found = secrets.resolve(`env:${apiKeyEnv}`);
  return found.ok ? found.secret : undefined;
}

/** The variables that may hold a principal's credential, whether this command uses it or not. */
export function signInVariables({ apiKeyEnv, clientSecretEnv }: SignInOptions): readonly string[] {
  return [KEY_VARIABLE, SECRET_VARIABLE, apiKeyEnv, clientSecretEnv].filter((name) => name !== undefined);
}

function clientCredentials(options: SignInOptions, secrets: SecretSource): ClientCredentials {
  const { tokenUrl, clientId, clientSecretEnv = SECRET_VARIABLE, tokenScope, tokenAudience } = options;
  const code: CliCode = 'SUTRA.CLI.CREDENTIAL_MISSING';
  if (tokenUrl === undefined || clientId === undefined)
    throw new EngineError(code, 'client credentials need both --token-url and --client-id');
  const found = secrets.resolve(`env:${clientSecretEnv}`);
  if (!found.ok) throw new EngineError(code, `the client secret is missing: ${found.message}`);
  return {
    tokenUrl: tokenUrl.href,
    clientId,
    clientSecret: found.secret,
    ...(tokenScope === undefined ? {} : { scope: tokenScope }),
    ...(tokenAudience === undefined ? {} : { audience: tokenAudience }),
  };
}
