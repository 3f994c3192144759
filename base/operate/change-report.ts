import { RUNNING_SYSTEM_CODES } from './acceptable.ts';

/** Tells whether a warning is about the running system, and not about the package alone. */
export function isAboutRunningSystem({ code }: { readonly code: string }): boolean {
  return hasOwnRemedy(code) || code === 'SUTRA.CHANNELS.VARIABLE_UNSET';
}

/** The message of a warning with such a code ends with its remedy. */
export function hasOwnRemedy(code: string): boolean {
  return RUNNING_SYSTEM_CODES.includes(code) || code === 'SUTRA.CHANGE.SENDERS_UNKNOWN';
}
