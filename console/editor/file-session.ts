/**
 * Holds the state of one open file: its findings, and how the editor's content differs from it. Each kind of file has a subclass.
 *
 * S1 Loading and saving run one at a time, so the editor never takes its own save for another program's.
 * S2 A change on disk replaces the content only if that has no unsaved work. Otherwise the author chooses, and the engine keeps both.
 */
import type { Edit, EditableFile, ModelCheck, ModelFinding, OpenedFile } from '../../base/operate/editor.ts';
import { ApiError, refresh } from '../api/client.ts';
import { callEditor } from '../api/editor.ts';
import { asError } from '../api/use-api.ts';
import type { PlacedFinding } from './fields/place-finding.ts';

export interface FileAddress {
  readonly package: string;
  readonly path: string;
}

/** The part of the page that holds one version of the file, and lets the author change it. */
export interface Content {
  /** Writes the file as it stands in the page. */
  text(): Promise<string>;
  /** Takes in any text that is still being typed. */
  finishTyping(): void;
  /** The check lists the variables at this element. */
  readonly selectedId?: string;
  /** Returns undefined for a finding that has no place in the page. */
  place?(finding: ModelFinding): PlacedFinding | undefined;
  mark?(findings: readonly PlacedFinding[], onClick: (finding: PlacedFinding) => void): void;
  destroy?(): void;
}

/** Lint runs when the author has paused for this long. */
const CHECK_DELAY_MS = 200;

export abstract class FileSession<
  Editable extends EditableFile = EditableFile,
  Held extends Content = Content,
> {
  readonly address: FileAddress;
  model: OpenedFile<Editable> | null = null;
  content: Held | null = null;
  check: ModelCheck | null = null;
  findings: readonly PlacedFinding[] = [];
  isDirty = false;
  hasConflict = false;
  /** The last conflict left the other version at this path. */
  copy: string | null = null;
  fileError: Error | null = null;
  checkError: Error | null = null;
  /** The package had this revision before the last save, so its deployment says nothing about the saved file. */
  outdatedRevision: string | null = null;
  #revision = '';
  /** These are the file as the page wrote it when it was opened, and when it was last saved. */
  #openedText = '';
  #savedText = '';
  #fileWork: Promise<unknown> = Promise.resolve();
  #checkTimer: number | undefined;
  #isClosed = false;
  readonly #listeners = new Set<() => void>();

  constructor(address: FileAddress) {
    this.address = address;
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Takes the author to the place of a finding. */
  reveal(_finding: PlacedFinding): void {}

  /** Shows a version of the file. The content must call `changed` from then on. */
  protected abstract load(file: Editable): Promise<Held>;

  /** Asks the engine for more about an edit that was just checked. `isLatest` turns false with the author's next change. */
  protected afterCheck?(edit: Edit | null, isLatest: () => boolean): Promise<void>;

  /** Reads the file. Call it at first, and whenever the package has changed. */
  follow(revision: string): Promise<boolean> {
    this.#revision = revision;
    return this.#inTurn(async () => {
      const model = await callEditor<OpenedFile<Editable>>('open', this.address);
      const isSame = model.version === this.model?.version && model.kind === this.model.kind;
      if (!isSame) this.content?.finishTyping();
      await this.#readEdit();
      // If the file was deleted, the page has its last copy.
      this.hasConflict = !isSame && (this.isDirty || (model.version === null && this.content !== null));
      if (!isSame && !this.hasConflict) await this.#show(model);
      this.#checkSoon();
    });
  }

  /** Resolves to whether it succeeded. @param keep the version that the file gets after a conflict */
  save(keep?: 'mine' | 'disk'): Promise<boolean> {
    this.content?.finishTyping();
    return this.#inTurn(async () => {
      const edit = await this.#readEdit();
      if (edit === null || this.model === null) return;
      if (!this.isDirty && keep === undefined && this.model.version !== null) return;
      const revision = this.#revision;
      const request = { ...this.address, edit, version: this.model.version, keep };
      const { version, copy } = await callEditor<{ version: string | null; copy: string | null }>(
        'save',
        request,
      );
      if (keep === 'disk') await this.#show(await callEditor('open', this.address));
      else {
        if (version !== this.model.version) this.outdatedRevision = revision;
        this.model = { ...this.model, version };
        this.#savedText = edit.after;
      }
      this.copy = copy;
      this.hasConflict = false;
      await this.#readEdit();
      this.#checkSoon();
      refresh();
    });
  }

  /** Checks the file as it is now, for a caller that cannot use the variables of an earlier selection. Returns null if that fails. */
  async checkNow(): Promise<ModelCheck | null> {
    try {
      return await this.#ask(await this.#readEdit());
    } catch (thrown) {
      this.checkError = asError(thrown);
      this.notify();
      return null;
    }
  }

  hasUnsavedWork(): boolean {
    this.content?.finishTyping();
    return this.isDirty;
  }

  close(): void {
    this.#isClosed = true;
    this.content?.destroy?.();
    this.content = null;
    clearTimeout(this.#checkTimer);
  }

  #inTurn(work: () => Promise<void>): Promise<boolean> {
    const run = async (): Promise<boolean> => {
      try {
        await work();
        this.fileError = null;
        return true;
      } catch (thrown) {
        if (thrown instanceof ApiError && thrown.code === 'SUTRA.EDITOR.FILE_CHANGED')
          this.hasConflict = true;
        else this.fileError = asError(thrown);
        return false;
      } finally {
        this.notify();
      }
    };
    const turn = this.#fileWork.then(run);
    this.#fileWork = turn;
    return turn;
  }

  async #show(model: OpenedFile<Editable>): Promise<void> {
    // A flow keeps its last picture while its text cannot be read.
    const picture = this.model?.kind === 'shown' ? this.model.picture : null;
    this.content?.destroy?.();
    this.content = null;
    this.isDirty = false;
    this.model = model.kind === 'shown' ? { ...model, picture: model.picture ?? picture } : null;
    this.notify();
    if (model.kind === 'shown') return;
    const content = await this.load(model);
    if (this.#isClosed) return content.destroy?.();
    this.content = content;
    this.#openedText = await content.text();
    this.#savedText = this.#openedText;
    this.isDirty = false;
    this.model = model;
  }

  /** An edit counts as unsaved at once. The next check finds out whether it only took back an earlier one. */
  protected changed(isEdit: boolean): void {
    this.isDirty ||= isEdit;
    this.#checkSoon();
    this.notify();
  }

  /** Returns the author's changes since the file was opened, and updates `isDirty`. */
  async #readEdit(): Promise<Edit | null> {
    const { model, content } = this;
    if (model?.kind !== 'editable' || content === null) return null;
    const after = await content.text();
    this.isDirty = after !== this.#savedText;
    return { source: model.source, before: this.#openedText, after };
  }

  #checkSoon(): void {
    clearTimeout(this.#checkTimer);
    this.#checkTimer = setTimeout(() => void this.#runCheck(), CHECK_DELAY_MS);
  }

  #ask(edit: Edit | null): Promise<ModelCheck> {
    const elementId = (edit && this.content?.selectedId) ?? '';
    return callEditor('check', { ...this.address, edit, elementId });
  }

  async #runCheck(): Promise<void> {
    const timer = this.#checkTimer;
    try {
      const edit = await this.#readEdit();
      const check = await this.#ask(edit);
      if (timer !== this.#checkTimer) return;
      this.check = check;
      this.checkError = null;
      this.findings = check.findings.map(
        (finding) =>
          this.content?.place?.(finding) ?? {
            ...finding,
            trail: [[finding.file, finding.line].filter(Boolean).join(':')],
          },
      );
      this.content?.mark?.(this.findings, (finding) => this.reveal(finding));
      await this.afterCheck?.(edit, () => timer === this.#checkTimer);
    } catch (thrown) {
      this.checkError = asError(thrown);
    }
    this.notify();
  }

  protected notify(): void {
    for (const listener of this.#listeners) listener();
  }
}
