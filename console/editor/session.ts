/**
 * Holds the state of one open model: its drawing, its findings, and how it differs from the file.
 *
 * S1 Loading and saving run one at a time, so the editor never takes its own save for another program's.
 * S2 A change on disk replaces the drawing only if that has no unsaved work. Otherwise the author chooses, and the engine keeps both.
 */
import type { Element } from 'bpmn-js/lib/model/Types';
import type { Edit, ModelCheck, OpenedModel, Vocabulary } from '../../base/operate/editor.ts';
import { ApiError, refresh } from '../api/client.ts';
import { callEditor } from '../api/editor.ts';
import { asError } from '../api/use-api.ts';
import { Drawing } from './drawing.ts';
import type { PlacedFinding } from './fields/place-finding.ts';
import type { Section } from './fields/section.ts';
import type { ChannelRequest, PanelHost } from './panel/panel-host.ts';

export interface ModelAddress {
  readonly package: string;
  readonly path: string;
}

/** Lint runs when the author has paused for this long. */
const CHECK_DELAY_MS = 200;

export class Session implements PanelHost {
  readonly address: ModelAddress;
  readonly canvas = document.createElement('div');
  readonly panel = document.createElement('div');
  model: OpenedModel | null = null;
  drawing: Drawing | null = null;
  check: ModelCheck | null = null;
  findings: readonly PlacedFinding[] = [];
  wanted: PanelHost['wanted'] = null;
  channelRequest: ChannelRequest | null = null;
  isDirty = false;
  hasConflict = false;
  /** The last conflict left the other version at this path. */
  copy: string | null = null;
  fileError: Error | null = null;
  checkError: Error | null = null;
  /** These are the model as bpmn-js wrote it when it was opened, and when it was last saved. */
  #openedXml = '';
  #savedXml = '';
  #fileWork: Promise<unknown> = Promise.resolve();
  #checkTimer: number | undefined;
  #isClosed = false;
  readonly #listeners = new Set<() => void>();

  constructor(address: ModelAddress) {
    this.address = address;
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  sectionsOf(element: Element): readonly Section[] {
    return this.drawing?.sectionsOf(element) ?? [];
  }

  askForChannel(request: ChannelRequest | null): void {
    this.channelRequest = request;
    this.#notify();
  }

  reveal(finding: PlacedFinding): void {
    this.drawing?.select(finding.elementId);
    this.wanted = finding;
    this.#notify();
  }

  /** Reads the file. Call it at first, and whenever the package has changed. */
  follow(): Promise<boolean> {
    return this.#inTurn(async () => {
      const model = await callEditor<OpenedModel>('open', this.address);
      const isSame = model.version === this.model?.version && model.kind === this.model.kind;
      if (!isSame) this.drawing?.finishTyping();
      await this.#readEdit();
      // If the file was deleted, the drawing is its last copy.
      this.hasConflict = !isSame && (this.isDirty || (model.version === null && this.drawing !== null));
      if (!isSame && !this.hasConflict) await this.#show(model);
      this.#checkSoon();
    });
  }

  /** Resolves to whether it succeeded. @param keep the version that the file gets after a conflict */
  save(keep?: 'mine' | 'disk'): Promise<boolean> {
    this.drawing?.finishTyping();
    return this.#inTurn(async () => {
      const edit = await this.#readEdit();
      if (edit === null || this.model === null) return;
      if (!this.isDirty && keep === undefined && this.model.version !== null) return;
      const request = { ...this.address, edit, version: this.model.version, keep };
      const { version, copy } = await callEditor<{ version: string | null; copy: string | null }>(
        'save',
        request,
      );
      if (keep === 'disk') await this.#show(await callEditor('open', this.address));
      else {
        this.model = { ...this.model, version };
        this.#savedXml = edit.after;
      }
      this.copy = copy;
      this.hasConflict = false;
      await this.#readEdit();
      this.#checkSoon();
      refresh();
    });
  }

  hasUnsavedWork(): boolean {
    this.drawing?.finishTyping();
    return this.isDirty;
  }

  close(): void {
    this.#isClosed = true;
    this.drawing?.destroy();
    this.drawing = null;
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
        this.#notify();
      }
    };
    const turn = this.#fileWork.then(run);
    this.#fileWork = turn;
    return turn;
  }

  async #show(model: OpenedModel): Promise<void> {
    // A flow keeps its last picture while its text cannot be read.
    const picture = this.model?.kind === 'shown' ? this.model.picture : null;
    this.drawing?.destroy();
    this.drawing = null;
    this.isDirty = false;
    this.model = model.kind === 'shown' ? { ...model, picture: model.picture ?? picture } : null;
    this.#notify();
    if (model.kind === 'shown') return;
    const vocabulary = await callEditor<Vocabulary>('vocabulary');
    if (this.#isClosed) return;
    const drawing = new Drawing(this.canvas, this.panel, vocabulary, this, (isEdit) => this.#changed(isEdit));
    this.drawing = drawing;
    await drawing.open(model.xml);
    this.#openedXml = await drawing.xml();
    this.#savedXml = this.#openedXml;
    this.isDirty = false;
    this.model = model;
  }

  /** An edit counts as unsaved at once. The next check finds out whether it only took back an earlier one. */
  #changed(isEdit: boolean): void {
    this.isDirty ||= isEdit;
    this.#checkSoon();
    this.#notify();
  }

  /** Returns the author's changes since the file was opened, and updates `isDirty`. */
  async #readEdit(): Promise<Edit | null> {
    const { model, drawing } = this;
    if (model?.kind !== 'editable' || drawing === null) return null;
    const after = await drawing.xml();
    this.isDirty = after !== this.#savedXml;
    return { source: model.source, before: this.#openedXml, after };
  }

  #checkSoon(): void {
    clearTimeout(this.#checkTimer);
    this.#checkTimer = setTimeout(() => void this.#runCheck(), CHECK_DELAY_MS);
  }

  async #runCheck(): Promise<void> {
    const timer = this.#checkTimer;
    try {
      const edit = await this.#readEdit();
      const elementId = (edit && this.drawing?.selectedId) ?? '';
      const check = await callEditor<ModelCheck>('check', { ...this.address, edit, elementId });
      if (timer !== this.#checkTimer) return;
      this.check = check;
      this.checkError = null;
      this.findings = check.findings.map(
        (finding) =>
          this.drawing?.place(finding) ?? {
            ...finding,
            trail: [[finding.file, finding.line].filter(Boolean).join(':')],
          },
      );
      this.drawing?.mark(this.findings, (finding) => this.reveal(finding));
    } catch (thrown) {
      this.checkError = asError(thrown);
    }
    this.#notify();
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}
