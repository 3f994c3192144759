/** Reads the table of contents from the manual's front page, for the site's sidebar and for `llms.txt`. */

export interface ListedPage {
  readonly title: string;
  /** The path starts in `docs/`. */
  readonly path: string;
  readonly topic: string;
}

export interface Section {
  readonly title: string;
  readonly pages: ListedPage[];
}

/** A heading, or a bold row of a table. */
const SECTION = /^## (.+)|^\| \*\*(.+)\*\*/;
/** An item of a list or a row of a table that begins with a link. */
const PAGE = /^(?:\d+\.|-|\|) \**\[(.+?)\]\((.+?)\)[.* |]*(.*?)[ |]*$/;

export function contentsOf(frontPage: string): readonly Section[] {
  const sections: Section[] = [];
  for (const line of frontPage.split('\n')) {
    const [, heading, row] = SECTION.exec(line) ?? [];
    const [, title, path = '', topic = ''] = PAGE.exec(line) ?? [];
    const name = heading ?? row;
    if (name !== undefined) sections.push({ title: name, pages: [] });
    else if (title !== undefined) sections.at(-1)?.pages.push({ title, path, topic });
  }
  return sections.filter(({ pages }) => pages.length > 0);
}
