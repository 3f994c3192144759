/** Reads the code blocks of a Markdown page, with the captions that tell a reader what to do with them. */
const BLOCK = /(?:^\*\*([^\n*]+)\*\*\n+|<!-- tested: (\S+) -->\n+)?```(\w*)\n(.*?)```\n*/gms;
const TERMINALS: Readonly<Record<string, string>> = {
  'In a terminal of its own': 'background',
  'In place of the running engine': 'restart',
};

function markerOf(caption = '', testedBy?: string): { marker?: string; value?: string | undefined } {
  if (testedBy !== undefined) return { marker: 'tested', value: testedBy };
  if (/^`\S+`$/.test(caption)) return { marker: 'file', value: caption.slice(1, -1) };
  return caption in TERMINALS ? { marker: 'test', value: TERMINALS[caption] } : {};
}

export function codeBlocksOf(markdown: string) {
  const matches = [...markdown.matchAll(BLOCK)];
  return matches.map((match, index) => {
    const [, caption, testedBy, language, text = ''] = match;
    const { marker, value } = markerOf(caption, testedBy);
    const previous = matches[index - 1];
    const isAfterCommand = marker === undefined && previous?.[3] === 'sh';
    // YAML that follows a sentence is an example of its own.
    const isAdjacent = isAfterCommand && previous.index + previous[0].length === match.index;
    const isOutput = (language === 'text' && isAfterCommand) || (language === 'yaml' && isAdjacent);
    return { marker, value, language, text, isOutput };
  });
}

/** Returns the path and the text of each file that the page shows. */
export function filesShownIn(markdown: string): [string, string][] {
  return codeBlocksOf(markdown)
    .filter(({ marker }) => marker === 'file')
    .map(({ value = '', text }) => [value, text]);
}
