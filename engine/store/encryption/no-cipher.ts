import type { PayloadCipher } from '../../ports/payload-cipher.ts';

/** The cipher of a database that has just been opened. */
export const noCipher: PayloadCipher = {
  keyLabels: null,
  seal: (value) => value,
  sealJson: (json) => json,
  open: (stored) => stored,
  openJson: (stored) => stored,
  openSize: (_, storedBytes) => storedBytes,
  keyedHashes: (hash) => [hash],
};
