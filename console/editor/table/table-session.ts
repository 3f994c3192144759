/** Holds the state of an open DMN file, and of the values that the author tries on it. */
import type { Edit, EditableTable, TableTrial } from '../../../base/operate/editor.ts';
import { callEditor } from '../../api/editor.ts';
import type { PlacedFinding } from '../fields/place-finding.ts';
import { FileSession } from '../file-session.ts';
import { TableEditor } from './table-editor.ts';

export class TableSession extends FileSession<EditableTable, TableEditor> {
  readonly canvas = document.createElement('div');
  /** The text that was typed for each input. */
  readonly values = new Map<string, string>();
  trial: TableTrial | null = null;
  /** The table or a value has changed since the trial. */
  isTrialStale = false;
  /** Whether the trial had any value. Without one, it only lists the inputs. */
  isTrying = false;

  tryValue(name: string, text: string): void {
    this.values.set(name, text);
    this.changed(false);
  }

  async showDecision(index: number): Promise<void> {
    await this.content?.show(index);
    this.changed(false);
  }

  override reveal({ cell }: PlacedFinding): void {
    if (cell) void this.content?.reveal(cell).then(() => this.changed(false));
  }

  protected override changed(isEdit: boolean): void {
    this.isTrialStale = true;
    super.changed(isEdit);
  }

  protected override async afterCheck(edit: Edit | null, isLatest: () => boolean): Promise<void> {
    const { content } = this;
    if (content === null) return;
    const request = { ...this.address, edit, decision: content.shownDecision, values: [...this.values] };
    const trial = await callEditor<TableTrial>('try-table', request);
    if (!isLatest()) return;
    this.trial = trial;
    this.isTrying = trial.inputs.some(({ name }) => (this.values.get(name) ?? '') !== '');
    this.isTrialStale = false;
    content.markMatches(this.isTrying ? (trial.rules ?? []) : []);
  }

  protected async load({ xml }: EditableTable): Promise<TableEditor> {
    const editor = new TableEditor(this.canvas, () => this.changed(true));
    try {
      await editor.open(xml);
    } catch (error) {
      editor.destroy();
      throw error;
    }
    return editor;
  }
}
