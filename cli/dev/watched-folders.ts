import type { SaveOutcome } from '../../base/operate/editor.ts';
import type { EditorHost } from '../../server/api/editor/editor-host.ts';
import { packageFolders } from './package-watch.ts';

/** Tells the editor which packages are watched, and what became of each one's last save. */
export class WatchedFolders implements EditorHost {
  readonly #root: string;
  readonly #handled = new Map<string, { readonly signature: string; readonly outcome: SaveOutcome }>();

  constructor(root: string) {
    this.#root = root;
  }

  folders(): Promise<readonly string[]> {
    return packageFolders(this.#root);
  }

  record(folder: string, signature: string, outcome: SaveOutcome): void {
    this.#handled.set(folder, { signature, outcome });
  }

  outcomeOf(folder: string, signature: string): SaveOutcome | null {
    const handled = this.#handled.get(folder);
    return handled?.signature === signature ? handled.outcome : null;
  }
}
