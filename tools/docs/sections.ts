/** Sorts error codes or settings into the sections of a page. Each gets a heading, so that a link or a search can lead to it. */

/** Each title has the prefixes of its names, without `SUTRA.` or `sutra.`. If several prefixes match a name, the longest one decides. */
export type Sections = Readonly<Record<string, readonly string[]>>;

interface Entry {
  readonly name: string;
  readonly text: string;
}

export function linksTo(sections: Sections): string {
  return Object.keys(sections)
    .map((title) => `- [${title}](#${title.toLowerCase().replaceAll(/\W+/g, '-')})`)
    .join('\n');
}

/** Returns the headings and paragraphs of all sections. */
export function entriesBySection(sections: Sections, entries: readonly Entry[]): string[] {
  const placed = entries.map((entry) => ({ section: sectionOf(sections, entry.name), ...entry }));
  return Object.keys(sections).flatMap((title) => [
    `## ${title}`,
    ...placed
      .filter(({ section }) => section === title)
      .flatMap(({ name, text }) => [`### \`${name}\``, text]),
  ]);
}

function sectionOf(sections: Sections, name: string): string {
  const [best] = Object.entries(sections)
    .flatMap(([title, prefixes]) => prefixes.map((prefix) => ({ title, prefix })))
    .filter(({ prefix }) => name.startsWith(prefix, 'sutra.'.length))
    .sort((one, other) => other.prefix.length - one.prefix.length);
  if (best === undefined)
    throw new Error(
      `${name} has no section: add its prefix in errors-page.ts or config-page.ts of tools/docs`,
    );
  return best.title;
}
