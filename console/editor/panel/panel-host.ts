import type { Element } from 'bpmn-js/lib/model/Types';
import type { ModelCheck, NewChannel, OfferedChannel } from '../../../base/operate/editor.ts';
import type { PlacedFinding } from '../fields/place-finding.ts';
import type { Section } from '../fields/section.ts';
import type { FileAddress } from '../file-session.ts';

export interface ChannelRequest {
  readonly kinds: readonly NewChannel['kind'][];
  readonly onAdded: (name: string) => void;
}

/** The author wants to make a form, to choose a channel's schema, or to edit the fields of either. */
export type SchemaRequest =
  | { readonly kind: 'new-form'; readonly onAdded: (id: string) => void }
  | { readonly kind: 'channel'; readonly channel: OfferedChannel }
  | { readonly kind: 'form' | 'message'; readonly id: string };

/** The library renders the panel with its own copy of Preact. So the panel shares no hooks with the page, but only this object. */
export interface PanelHost {
  readonly address: FileAddress;
  readonly check: ModelCheck | null;
  readonly findings: readonly PlacedFinding[];
  /** The panel shows this field, and then clears the wish. */
  wanted: Pick<PlacedFinding, 'elementId' | 'fieldId'> | null;
  checkNow(): Promise<ModelCheck | null>;
  sectionsOf(element: Element): readonly Section[];
  askForChannel(request: ChannelRequest): void;
  askForSchema(request: SchemaRequest): void;
  /** Calls the listener after each change, until the returned function is called. */
  subscribe(listener: () => void): () => void;
}

/** Each part of the panel gets these, with the findings of the selected element. */
export interface PanelProps {
  readonly host: PanelHost;
  readonly findings: readonly PlacedFinding[];
}
