/** Holds the state of an open process or flow. */
import type { Element } from 'bpmn-js/lib/model/Types';
import type { EditableModel, Vocabulary } from '../../base/operate/editor.ts';
import { callEditor } from '../api/editor.ts';
import { Drawing } from './drawing.ts';
import type { PlacedFinding } from './fields/place-finding.ts';
import type { Section } from './fields/section.ts';
import { FileSession } from './file-session.ts';
import type { ChannelRequest, PanelHost, SchemaRequest } from './panel/panel-host.ts';

export class Session extends FileSession<EditableModel, Drawing> implements PanelHost {
  readonly canvas = document.createElement('div');
  readonly panel = document.createElement('div');
  wanted: PanelHost['wanted'] = null;
  channelRequest: ChannelRequest | null = null;
  schemaRequest: SchemaRequest | null = null;
  /** The panel asks for its sections while the drawing still loads, before that is the session's content. */
  #newestDrawing: Drawing | null = null;

  sectionsOf(element: Element): readonly Section[] {
    return this.#newestDrawing?.sectionsOf(element) ?? [];
  }

  askForChannel(request: ChannelRequest | null): void {
    this.channelRequest = request;
    this.notify();
  }

  askForSchema(request: SchemaRequest | null): void {
    this.schemaRequest = request;
    this.changed(false);
  }

  override reveal(finding: PlacedFinding): void {
    this.content?.select(finding.elementId);
    this.wanted = finding;
    this.notify();
  }

  protected async load({ xml }: EditableModel): Promise<Drawing> {
    const vocabulary = await callEditor<Vocabulary>('vocabulary');
    const drawing = new Drawing(this.canvas, this.panel, vocabulary, this, (isEdit) => this.changed(isEdit));
    this.#newestDrawing = drawing;
    try {
      await drawing.open(xml);
    } catch (error) {
      drawing.destroy();
      throw error;
    }
    return drawing;
  }
}
