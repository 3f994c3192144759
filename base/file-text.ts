/** Decodes a text file as editors save it. */

/**
 * Reads UTF-8, or UTF-16 with a byte order mark, as Windows PowerShell and Notepad's "Unicode" write it. The mark is
 * dropped. Null: the bytes are neither.
 */
export function decodeFileText(content: Uint8Array): string | null {
  const [first, second] = content;
  const encoding =
    first === 0xff && second === 0xfe ? 'utf-16le' : first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(content);
  } catch {
    return null;
  }
}
