/** Encodes an edited text with the encoding, byte order mark and line ends of the file that it came from. */
export function encodeLike(original: Uint8Array, text: string): Buffer {
  const bytes = Buffer.from(original).toString('latin1');
  const lineEnd = /\r\n?|\n/.exec(bytes.replaceAll('\0', ''))?.[0] ?? '\n';
  const lines = text.replaceAll('\n', lineEnd);
  if (bytes.startsWith('\xff\xfe')) return Buffer.from(`\ufeff${lines}`, 'utf16le');
  if (bytes.startsWith('\xfe\xff')) return Buffer.from(`\ufeff${lines}`, 'utf16le').swap16();
  if (bytes.startsWith('\xef\xbb\xbf')) return Buffer.from(`\ufeff${lines}`);
  const declared = /^<\?xml[^>]*\sencoding\s*=\s*["']([^"']*)/.exec(text)?.[1] ?? 'utf-8';
  if (/^utf/i.test(declared)) return Buffer.from(lines);
  const unwritable = /ascii/i.test(declared) ? /\P{ASCII}/gu : /[\u{100}-\u{10ffff}]/gu;
  return Buffer.from(
    lines.replace(unwritable, (character) => `&#${character.codePointAt(0) ?? 0};`),
    'latin1',
  );
}
