import type { SaveOutcome } from '../../../base/operate/editor.ts';

/** `sutra dev` gives this to its engine. No other engine has the editor's routes. */
export interface EditorHost {
  /** Lists the folders of the watched packages. */
  folders(): Promise<readonly string[]>;
  /** Tells what became of the files with this `folderSignature`, or null if they have not been handled yet. */
  outcomeOf(folder: string, signature: string): SaveOutcome | null;
}
