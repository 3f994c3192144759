/** Builds the top-level errors, escalations and signals of the document, one for each code or name. */
import type { XmlElement } from '../../../data/xml/document.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import type { ElementMaker } from '../../bpmn/element-maker.ts';
import type { BuiltIds } from './ids.ts';

type RootKind = 'error' | 'escalation' | 'signal';

const TEXT_ATTRIBUTES = { error: 'errorCode', escalation: 'escalationCode', signal: null } as const;

export class BuiltRoots {
  readonly #make: ElementMaker;
  readonly #ids: BuiltIds;
  readonly #idsByText = new Map<string, string>();
  readonly #elements: XmlElement[] = [];

  constructor(make: ElementMaker, ids: BuiltIds) {
    this.#make = make;
    this.#ids = ids;
  }

  /** Returns the id of the error, escalation or signal with this code or name, and creates the element on first use. */
  reference(kind: RootKind, text: Written): Written {
    const key = JSON.stringify([kind, text.text]);
    const known = this.#idsByText.get(key);
    if (known !== undefined) return { ...text, text: known, inside: text.place };
    // Derived step ids have no `_` at this position, so the step `signal: news` cannot collide with its signal.
    const id = this.#ids.free(`${kind}_${text.text.replaceAll(/[^\p{L}\p{N}._-]/gu, '-')}`);
    this.#idsByText.set(key, id);
    const attribute = TEXT_ATTRIBUTES[kind];
    this.#elements.push(
      this.#make.bpmn(kind, text, {
        id: { ...text, text: id, inside: text.place },
        name: text,
        ...(attribute === null ? {} : { [attribute]: text }),
      }),
    );
    return { ...text, text: id, inside: text.place };
  }

  get elements(): readonly XmlElement[] {
    return this.#elements;
  }
}
