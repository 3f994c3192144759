/** Holds the state of an open form or message, which is the text of its JSON Schema. */
import type { EditableSchema } from '../../../base/operate/editor.ts';
import { FileSession, type Content } from '../file-session.ts';
import { hasValidInputs } from './schema-editor.tsx';

export class SchemaSession extends FileSession<EditableSchema> {
  json = '';
  /** This rises whenever the text is replaced by that of the file. */
  loadCount = 0;

  change(json: string): void {
    this.json = json;
    this.changed(true);
  }

  override save(keep?: 'mine' | 'disk'): Promise<boolean> {
    return keep === 'disk' || hasValidInputs() ? super.save(keep) : Promise.resolve(false);
  }

  override hasUnsavedWork(): boolean {
    return super.hasUnsavedWork() || !hasValidInputs();
  }

  protected load({ json }: EditableSchema): Promise<Content> {
    this.json = json;
    this.loadCount += 1;
    return Promise.resolve({ text: () => Promise.resolve(this.json), finishTyping: () => {} });
  }
}
