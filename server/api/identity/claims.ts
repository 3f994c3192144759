/** Reads who a token stands for from its claims, once its signature is verified. */
import type { Issuer } from '../../../config/issuers.ts';
import type { NameFault } from '../http/access.ts';

type Claims = Readonly<Record<string, unknown>>;

/** The user behind a token. An additional issuer's name prefixes the subject and groups, so no issuer can impersonate another. */
export interface TokenHolder {
  /** The name of an additional issuer. It is absent for the main one, `sutra.auth.oidc.issuer`. */
  readonly issuerName?: string;
  readonly subject: string;
  /** This is the subject if the token has no name. Read `nameFault` before you believe it. */
  readonly name: string;
  readonly nameFault?: NameFault;
  readonly groups: readonly string[];
}

/** Returns the token's user, or the reason for rejecting it as a string. @param otherNames the names of all additional issuers */
export function holderOf(
  claims: Claims,
  issuer: Issuer,
  otherNames: readonly string[],
): TokenHolder | string {
  const { name: issuerName, audiences, audienceClaim, nameClaim, groupsClaim } = issuer;
  if (!textsAt(claims, audienceClaim).some((audience) => audiences.includes(audience)))
    return `the token's claim "${audienceClaim}" is not accepted`;
  const subject = claims['sub'];
  if (!isName(subject)) return 'the token has no usable claim "sub"';
  const named = nameIn(claims, nameClaim, subject);
  const groups =
    groupsClaim === null
      ? []
      : textsAt(claims, groupsClaim).filter(
          (group) => isName(group) && isVerified(claims, groupsClaim, group),
        );
  if (issuerName !== null) {
    const own = (text: string): string => `${issuerName}:${text}`;
    return { issuerName, subject: own(subject), ...named, groups: groups.map(own) };
  }
  const isOwn = (text: string): boolean => !otherNames.some((other) => text.startsWith(`${other}:`));
  if (!isOwn(subject)) return "the token's subject begins with the name of another issuer";
  return { subject, ...named, groups: groups.filter(isOwn) };
}

function nameIn(claims: Claims, claim: string, subject: string): Pick<TokenHolder, 'name' | 'nameFault'> {
  const name = claimAt(claims, claim);
  if (!isName(name)) return { name: subject, nameFault: { kind: 'absent', claim } };
  // The provider vouches for the subject, even if that repeats an unverified address.
  if (claim === 'sub' || isVerified(claims, claim, name)) return { name };
  return { name, nameFault: { kind: 'unverified', claim } };
}

/** Source: OpenID Connect Core 5.4. Only the claims that can name a person are listed. */
const SCOPE_OF_CLAIM = new Map([
  ['email', 'email'],
  ['phone_number', 'phone'],
  ['name', 'profile'],
  ['nickname', 'profile'],
  ['preferred_username', 'profile'],
]);

/** Adds the scope without which a provider leaves the name out of its tokens. */
export function withScopeOfName(scope: string, nameClaim: string): string {
  const needed = SCOPE_OF_CLAIM.get(nameClaim);
  return needed === undefined || scope.split(' ').includes(needed) ? scope : `${scope} ${needed}`;
}

/** Entra ID leaves the groups out of a token when there are over 200, and says so. */
export function lacksGroups(claims: Claims, { groupsClaim }: Issuer): boolean {
  return (
    groupsClaim === 'groups' && (claimAt(claims, '_claim_names.groups') ?? claims['hasgroups']) !== undefined
  );
}

/**
 * False if the provider says that it has not verified the value: of this claim, or of the address that this claim repeats.
 * Source: OpenID Connect Core 5.1 and 5.7. Entra ID says it of `email` in `xms_edov`.
 */
function isVerified(claims: Claims, claim: string, value: string): boolean {
  const repeats = (other: string): boolean =>
    textsAt(claims, other).some((text) => text.toLowerCase() === value.toLowerCase());
  const flags = [
    `${claim}_verified`,
    ...(repeats('email') ? ['email_verified', 'xms_edov'] : []),
    ...(repeats('phone_number') ? ['phone_number_verified'] : []),
  ];
  // Some providers send the flag as a string.
  const yes: readonly unknown[] = [undefined, true, 'true', '1', 1];
  return flags.every((flag) => yes.includes(claimAt(claims, flag)));
}

/** Whether a claim is usable as a name. Names are stored, as in the audit log, and PostgreSQL cannot store every string. */
function isName(value: unknown): value is string {
  return typeof value === 'string' && /^[^\p{Cc}\p{Cs}]{1,255}$/u.test(value);
}

/** Providers send a single audience or group as a string. */
function textsAt(claims: Claims, name: string): string[] {
  return [claimAt(claims, name)].flat().filter((value) => typeof value === 'string');
}

/** A claim of exactly this name, such as `https://example.com/groups`, or else the one at this dotted path. */
function claimAt(claims: Claims, name: string): unknown {
  if (Object.hasOwn(claims, name)) return claims[name];
  // A part of the path may have dots itself, as `kubernetes.io` does.
  for (const { index } of name.matchAll(/\./g)) {
    const inner = Object.hasOwn(claims, name.slice(0, index)) ? claims[name.slice(0, index)] : null;
    if (typeof inner === 'object' && inner !== null) return claimAt(inner as Claims, name.slice(index + 1));
  }
  return undefined;
}
