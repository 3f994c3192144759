import type { Element } from 'bpmn-js/lib/model/Types';
import type { ModelCheck, NewChannel } from '../../../base/operate/editor.ts';
import type { PlacedFinding } from '../fields/place-finding.ts';
import type { Section } from '../fields/section.ts';

export interface ChannelRequest {
  readonly kinds: readonly NewChannel['kind'][];
  readonly onAdded: (name: string) => void;
}

/** The library renders the panel with its own copy of Preact. So the panel shares no hooks with the page, but only this object. */
export interface PanelHost {
  readonly check: ModelCheck | null;
  readonly findings: readonly PlacedFinding[];
  /** The panel shows this field, and then clears the wish. */
  wanted: Pick<PlacedFinding, 'elementId' | 'fieldId'> | null;
  sectionsOf(element: Element): readonly Section[];
  askForChannel(request: ChannelRequest): void;
  /** Calls the listener after each change, until the returned function is called. */
  subscribe(listener: () => void): () => void;
}

/** Each part of the panel gets these, with the findings of the selected element. */
export interface PanelProps {
  readonly host: PanelHost;
  readonly findings: readonly PlacedFinding[];
}
