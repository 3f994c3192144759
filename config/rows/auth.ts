/** These settings say who may call the engine, and how callers prove who they are. */
import { ISSUER_FORM, parseIssuer, providerUrlProblem } from '../issuers.ts';
import { parseGroupGrant } from '../roles.ts';
import { parsedEntries, SPAN_MAX_MS, type SettingRows } from './row.ts';

const providerUrl = { kind: 'text', form: 'https URL', check: providerUrlProblem, default: null } as const;
const name = { kind: 'text', form: 'text' } as const;

export const authRows = {
  'sutra.auth.mode': {
    field: 'auth.mode',
    convert: (text: string | null) => (text === null || text === 'off' ? text : 'required'),
    kind: 'text',
    form: 'off or required',
    check: (text) => (text === 'off' || text === 'required' ? null : 'must be off or required'),
    default: null,
    meaning:
      '`required`: every request needs a principal with the right role. `off`: only the admin routes need a key. Unset: as `off`, but the engine listens only on a loopback address, and cannot be mounted in an application.',
  },
  'sutra.auth.oidc.issuer': {
    field: 'auth.oidc.issuer',
    enablesGroup: true,
    ...providerUrl,
    meaning:
      'Accept access tokens of this OpenID Connect provider. Write it exactly as in their `iss` claim.',
  },
  'sutra.auth.oidc.audience': {
    field: 'auth.oidc.audience',
    enablesGroup: true,
    ...name,
    default: null,
    meaning: "The value that a token's `aud` claim must contain. Required with an issuer.",
  },
  'sutra.auth.oidc.more-audiences': {
    field: 'auth.oidc.moreAudiences',
    convert: parsedEntries(String),
    kind: 'list',
    entry: 'an audience',
    isEntry: (text) => text !== '',
    default: null,
    meaning: 'Further audiences that a token of this issuer may have instead.',
  },
  'sutra.auth.oidc.audience-claim': {
    field: 'auth.oidc.audienceClaim',
    ...name,
    default: 'aud',
    meaning: 'The claim that has the audience. For Amazon Cognito it is `client_id`.',
  },
  'sutra.auth.oidc.jwks-url': {
    field: 'auth.oidc.jwksUrl',
    ...providerUrl,
    meaning: "Where the provider's signing keys are. Unset: its discovery document says where.",
  },
  'sutra.auth.oidc.clock-tolerance': {
    field: 'auth.oidc.clockToleranceMs',
    kind: 'duration',
    default: 'PT30S',
    minMs: 0,
    maxMs: 600_000,
    meaning: "How far the provider's clock may differ from the engine's when `exp` and `nbf` are checked.",
  },
  'sutra.auth.oidc.outage-tolerance': {
    field: 'auth.oidc.outageToleranceMs',
    kind: 'duration',
    default: 'PT0S',
    minMs: 0,
    maxMs: 86_400_000,
    meaning:
      "How much longer a provider's known signing keys are trusted while it cannot be reached. After that, its tokens get 503.",
  },
  'sutra.auth.oidc.groups-claim': {
    field: 'auth.oidc.groupsClaim',
    ...name,
    default: null,
    meaning:
      "The claim that lists a person's groups, such as `groups` or `realm_access.roles`. Unset: groups in tokens are ignored.",
  },
  'sutra.auth.oidc.group-grants': {
    field: 'auth.oidc.groupGrants',
    convert: parsedEntries(parseGroupGrant),
    kind: 'list',
    entry: 'group=grant, such as support=viewer:acme',
    isEntry: (text) => parseGroupGrant(text) !== null,
    default: null,
    meaning: 'The grants of the members of groups, each as `group=grant`, such as `support=viewer:acme`.',
  },
  'sutra.auth.oidc.name-claim': {
    field: 'auth.oidc.nameClaim',
    ...name,
    default: 'sub',
    meaning:
      'The claim that names a person without a linked principal, as `oidc:<value>`. Such a person is refused if it is missing or unverified.',
  },
  'sutra.auth.oidc.client-id': {
    field: 'auth.oidc.clientId',
    ...name,
    default: null,
    meaning: 'The public client with which a browser logs in. Unset: the console asks for a key.',
  },
  'sutra.auth.oidc.scope': {
    field: 'auth.oidc.scope',
    ...name,
    default: 'openid profile',
    meaning:
      'The scopes that a browser asks for at login, separated by spaces. The standard scope of the name claim, such as `email`, is added.',
  },
  'sutra.auth.oidc.more-issuers': {
    field: 'auth.oidc.moreIssuers',
    convert: parsedEntries(parseIssuer),
    kind: 'list',
    entry: ISSUER_FORM,
    isEntry: (text) => parseIssuer(text) !== null,
    default: null,
    meaning:
      'Further issuers whose tokens are accepted, each as `cluster issuer=https://… audience=sutra`. Their subjects and groups begin with `cluster:`.',
  },
  'sutra.audit.reads': {
    field: 'audit.hasReads',
    kind: 'boolean',
    default: 'false',
    meaning:
      'Also record each request that reads variables or other payloads. It costs such a request three statements.',
  },
  'sutra.audit.retention': {
    field: 'audit.retentionMs',
    kind: 'duration',
    default: 'P400D',
    minMs: 1,
    maxMs: SPAN_MAX_MS,
    meaning: 'How long an entry of the audit log is kept.',
  },
} as const satisfies SettingRows;
