/** Who may call the engine, and how callers prove who they are. */
import { isLoopback } from '../../base/http/loopback.ts';
import { parseGroupGrant } from '../roles.ts';
import { SPAN_MAX_MS, type SettingRows } from './row.ts';

/** Signing keys that travel in the clear could be replaced on the way. */
export function providerUrlProblem(text: string): string | null {
  const url = URL.canParse(text) ? new URL(text) : null;
  const isSafe = url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(url.hostname));
  return isSafe && url.username === '' && url.password === ''
    ? null
    : 'must be an https URL, or an http URL on a loopback address, without a user or password';
}

const providerUrl = { kind: 'text', form: 'https URL', check: providerUrlProblem, default: null } as const;
const name = { kind: 'text', form: 'text' } as const;

export const authRows = {
  'sutra.auth.mode': {
    kind: 'text',
    form: 'off or required',
    check: (text) => (text === 'off' || text === 'required' ? null : 'must be off or required'),
    default: 'off',
    meaning:
      '`required`: every request needs a principal with the right role. `off`: only the admin routes need a key.',
  },
  'sutra.auth.oidc.issuer': {
    ...providerUrl,
    meaning:
      'Accept access tokens of this OpenID Connect provider. Write it exactly as in their `iss` claim.',
  },
  'sutra.auth.oidc.audience': {
    ...name,
    default: null,
    meaning: "The value that a token's `aud` claim must contain. Required with an issuer.",
  },
  'sutra.auth.oidc.jwks-url': {
    ...providerUrl,
    meaning: "Where the provider's signing keys are. Unset: its discovery document says where.",
  },
  'sutra.auth.oidc.clock-tolerance': {
    kind: 'duration',
    default: 'PT30S',
    minMs: 0,
    maxMs: 600_000,
    meaning: "How far the provider's clock may differ from the engine's when `exp` and `nbf` are checked.",
  },
  'sutra.auth.oidc.groups-claim': {
    ...name,
    default: null,
    meaning:
      "The claim that lists a person's groups, such as `groups` or `realm_access.roles`. Unset: groups in tokens are ignored.",
  },
  'sutra.auth.oidc.group-grants': {
    kind: 'list',
    entry: 'group=grant, such as support=viewer:acme',
    isEntry: (text) => parseGroupGrant(text) !== null,
    default: null,
    meaning: 'The grants of the members of groups, each as `group=grant`, such as `support=viewer:acme`.',
  },
  'sutra.auth.oidc.name-claim': {
    ...name,
    default: 'sub',
    meaning: 'The claim that names a person without a linked principal, as `oidc:<value>`, in the audit log.',
  },
  'sutra.auth.oidc.client-id': {
    ...name,
    default: null,
    meaning: 'The public client with which a browser logs in. Unset: the console asks for a key.',
  },
  'sutra.auth.oidc.scope': {
    ...name,
    default: 'openid profile',
    meaning: 'The scopes that a browser asks for at login, separated by spaces.',
  },
  'sutra.audit.retention': {
    kind: 'duration',
    default: 'P400D',
    minMs: 1,
    maxMs: SPAN_MAX_MS,
    meaning: 'How long an entry of the audit log is kept.',
  },
} as const satisfies SettingRows;
