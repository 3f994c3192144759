/** The builders of one document share this context. */
import type { Finding } from '../../../../base/engine-error.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import type { PlaceSource } from '../../../data/xml/translated-document.ts';
import type { ElementMaker } from '../../bpmn/element-maker.ts';
import type { FlowCompensation } from '../compensation.ts';
import type { ExitSite } from '../exits.ts';
import type { Handler, Step } from '../flow.ts';
import type { BuiltIds } from './ids.ts';
import type { BuiltRoots } from './roots.ts';

export interface BuildContext {
  readonly make: ElementMaker;
  readonly ids: BuiltIds;
  /** The document's top-level errors, escalations and signals. */
  readonly roots: BuiltRoots;
  readonly compensation: FlowCompensation;
  readonly exitSites: ReadonlyMap<Step, ExitSite>;
  /** The handler whose error each `rethrow` throws. */
  readonly rethrows: ReadonlyMap<Step, Handler | null>;
  readonly findings: Finding[];
}

/** Creates a string that the author did not write, with `place` as its source position. */
export function generated(place: PlaceSource, text = ''): Written {
  return { text, place, inside: place };
}

/** Returns the attribute value `true`, or null to leave the attribute at its default of false. */
export function flag(isSet: boolean, place: PlaceSource): Written | null {
  return isSet ? generated(place, 'true') : null;
}
