/** A message of another engine's model brings its correlation key in a header, or else in a field of its payload. */
const FIELD_OF_HEADER = { 'correlation-key': 'correlationKey', 'business-key': 'businessKey' } as const;

type KeyHeader = keyof typeof FIELD_OF_HEADER;

/** Returns the FEEL that reads the key from a message. */
export function keyExpression(header: KeyHeader): string {
  const inHeader = `get value(header, "${header}")`;
  return `if ${inHeader} != null then ${inHeader} else payload.${FIELD_OF_HEADER[header]}`;
}

/** Tells a sender where the FEEL of an alias looks for the key. The result is null for FEEL that is more than a path. */
export function describeKey(feel: string): string | null {
  const header = (Object.keys(FIELD_OF_HEADER) as KeyHeader[]).find((each) => keyExpression(each) === feel);
  if (header !== undefined) return `the header ${header} or the field ${FIELD_OF_HEADER[header]}`;
  return /^[\w.]{1,200}$/.test(feel) ? feel : null;
}
