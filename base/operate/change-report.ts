const CODES: readonly string[] = [
  'SUTRA.CHANGE.CONTRACT_BROKEN',
  'SUTRA.CHANGE.CHANNEL_GONE',
  'SUTRA.CHANGE.CALLER_BROKEN',
  'SUTRA.CHANGE.IDENTITY_CHANGED',
  'SUTRA.CHANGE.SENDER_BROKEN',
  'SUTRA.CHANGE.OLD_REQUEST_KEPT',
  'SUTRA.CHANGE.NOT_COMPARABLE',
  'SUTRA.DEPLOYMENT.SECRET_MISSING',
];

/** Tells whether a warning is about the running system, and not about the package alone. A strict deployment is refused for these. */
export function isAboutRunningSystem({ code }: { readonly code: string }): boolean {
  return hasOwnRemedy(code) || code === 'SUTRA.CHANNELS.VARIABLE_UNSET';
}

/** The message of such a warning ends with its remedy. */
export function hasOwnRemedy(code: string): boolean {
  return CODES.includes(code);
}
