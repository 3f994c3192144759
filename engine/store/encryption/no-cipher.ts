import type { PayloadCipher } from '../../ports/payload-cipher.ts';

/** This cipher changes nothing. A database uses it until its encryption keys are loaded. */
export const noCipher: PayloadCipher = {
  keyLabels: null,
  seal: (value) => value,
  sealJson: (json) => json,
  open: (stored) => stored,
  openJson: (stored) => stored,
  openSize: (_, storedBytes) => storedBytes,
  keyedHashes: (hash) => [hash],
};
