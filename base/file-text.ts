/** Decodes text files in the encodings that editors use, and finds characters that break pasted YAML. */

/**
 * Reads UTF-8, or UTF-16 with a byte order mark, as Windows PowerShell and Notepad's "Unicode" write it. The mark is dropped. A
 * file whose only line ends are CR gets LF instead. Returns null for any other encoding.
 */
export function decodeFileText(content: Uint8Array): string | null {
  const [first, second] = content;
  const encoding =
    first === 0xff && second === 0xfe ? 'utf-16le' : first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(content);
    return text.includes('\n') ? text : text.replaceAll('\r', '\n');
  } catch {
    return null;
  }
}

const YAML_TYPOS: readonly (readonly [pattern: RegExp, message: string])[] = [
  [/^```/m, 'a line begins with ```; remove the Markdown code fence'],
  [/^ *(?:- )?(?:[\w.-]+:|-)?\u00a0/m, 'a no-break space (U+00A0) stands where a space is needed'],
  [/\r(?!\n)/, 'a line ends in a carriage return alone; use LF or CRLF'],
];

/** Finds a cause of YAML errors that the parser's messages do not name and that an editor may not show. */
export function findYamlTypo(text: string): { readonly message: string; readonly offset: number } | null {
  for (const [pattern, message] of YAML_TYPOS) {
    const offset = text.search(pattern);
    if (offset >= 0) return { message, offset };
  }
  return null;
}
