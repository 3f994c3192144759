const CODES: readonly string[] = [
  'SUTRA.CHANGE.CONTRACT_BROKEN',
  'SUTRA.CHANGE.CHANNEL_GONE',
  'SUTRA.CHANGE.CALLER_BROKEN',
  'SUTRA.CHANGE.IDENTITY_CHANGED',
  'SUTRA.CHANGE.SENDER_BROKEN',
  'SUTRA.CHANGE.SENDERS_UNKNOWN',
  'SUTRA.CHANGE.OLD_REQUEST_KEPT',
  'SUTRA.CHANGE.NOT_COMPARABLE',
  'SUTRA.DEPLOYMENT.SECRET_MISSING',
];

/** Tells whether a warning is about the running system, and not about the package alone. */
export function isAboutRunningSystem({ code }: { readonly code: string }): boolean {
  return hasOwnRemedy(code) || code === 'SUTRA.CHANNELS.VARIABLE_UNSET';
}

/** Everyday changes, such as a further key from an id, get `SENDERS_UNKNOWN`, so it stops no deployment. */
export function stopsStrictDeployment(finding: { readonly code: string }): boolean {
  return isAboutRunningSystem(finding) && finding.code !== 'SUTRA.CHANGE.SENDERS_UNKNOWN';
}

/** The message of a warning with such a code ends with its remedy. */
export function hasOwnRemedy(code: string): boolean {
  return CODES.includes(code);
}
