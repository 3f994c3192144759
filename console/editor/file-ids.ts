export const CREATED_LATER = 'The first save creates the file.';

/** Some file systems ignore case, so a new id must differ by more than that. @throws Error with advice for the author */
export function checkNewId(id: string, taken: readonly string[]): void {
  if (!/^[a-z][\w-]{0,99}$/i.test(id))
    throw new Error('Begin the id with a letter, and use at most 100 letters, digits, - and _.');
  if (taken.some((each) => each.toLowerCase() === id.toLowerCase()))
    throw new Error(`The package has a file for ${id} already.`);
}

/** A message goes by its folder's name, and any other file by its own. */
export function fileIdOf(path: string): string {
  return /^schemas\/([^/]+)/i.exec(path)?.[1] ?? path.replace(/^.*\/|\.\w+$/g, '');
}

export function withFileId(path: string, id: string): string {
  return path.replace(/(?<=^schemas\/)[^/]+|[^/]+(?=\.\w+$)/i, id);
}
