/** The response to a request that has raised the database's format has this header, with the new number. */
export const FORMAT_RAISED_HEADER = 'sutra-format-raised';

export function formatRaisedNotice(format: number | string): string {
  return `the database now has format ${format}, so releases that do not know it can no longer start on it`;
}
