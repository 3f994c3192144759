/** `Buffer.from` skips characters that are not base64, so text from outside is checked first. */

/** The pattern repeats no group, because V8 keeps a stack entry for each repetition and overflows at about 4 MB. */
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

/** Whether the text is padded base64 in the standard alphabet. Source: RFC 4648, section 4. */
export function isBase64(text: string): boolean {
  return text.length % 4 === 0 && BASE64.test(text);
}
