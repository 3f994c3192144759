/** The reasons for which an erasure keeps a row. The command and the console use the same words. */
export const KEPT_BECAUSE = {
  'same-text': "has the same text, but may be somebody else's",
  'other-addressee': "would reach somebody else's instance",
  'other-people': 'also concerns other people',
  'former-value': "no longer has this person's value",
} as const;

export type KeptReason = keyof typeof KEPT_BECAUSE;
