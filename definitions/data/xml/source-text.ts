/** Handles strings that record, for each character, where the author wrote it. */
import type { XmlAttribute, XmlDocument, XmlElement } from './document.ts';
import type { IndexedPlaceSource, PlaceSource } from './translated-document.ts';

export interface Written {
  readonly text: string;
  /** Gives the place of the whole text, which is that of its attribute or element. */
  readonly place: PlaceSource;
  /** Gives the place of the character at an index of `text`. */
  readonly inside: IndexedPlaceSource;
}

export function writtenAttribute(
  document: XmlDocument,
  element: XmlElement,
  attribute: XmlAttribute,
): Written {
  return {
    text: attribute.value,
    place: () => document.placeOfAttribute(element, attribute),
    inside: (index) => document.placeInAttribute(element, attribute, index),
  };
}

export function writtenText(document: XmlDocument, element: XmlElement): Written {
  return {
    text: element.text,
    place: () => document.placeOf(element),
    inside: (index) => document.placeInText(element, index),
  };
}

/** Wraps generated text, so that all its characters are reported at the element's start tag. */
export function madeFor(document: XmlDocument, element: XmlElement, text: string): Written {
  const place = (): ReturnType<PlaceSource> => document.placeOf(element);
  return { text, place, inside: place };
}

/** Wraps a translation of `written`. Character `i` of `text` is reported at index `offsets[i]` of the original. */
export function rewritten(written: Written, text: string, offsets: readonly number[]): Written {
  return { text, place: written.place, inside: (index) => written.inside(offsets[index] ?? 0) };
}

/** Slices the text from `start` to `end`, and keeps the place of each character. */
export function part(written: Written, start: number, end = written.text.length): Written {
  return {
    text: written.text.slice(start, end),
    place: written.place,
    inside: (index) => written.inside(index + start),
  };
}

export function trimmed(written: Written): Written {
  const start = written.text.length - written.text.trimStart().length;
  return part(written, start, start + written.text.trim().length);
}

/** Concatenates the pieces. A plain string among them is reported at the place of `at`. */
export function joined(at: Written, pieces: readonly (string | Written)[]): Written {
  const starts: { readonly from: number; readonly piece: Written | null }[] = [];
  let text = '';
  for (const piece of pieces) {
    starts.push({ from: text.length, piece: typeof piece === 'string' ? null : piece });
    text += typeof piece === 'string' ? piece : piece.text;
  }
  return {
    text,
    place: at.place,
    inside: (index) => {
      const found = starts.findLast(({ from }) => from <= index);
      return found?.piece === null || found === undefined
        ? at.inside(0)
        : found.piece.inside(index - found.from);
    },
  };
}

/** FEEL lacks JSON's short escapes for these characters. */
const LONG_ESCAPES: Readonly<Record<string, string>> = { '\b': '\\u0008', '\f': '\\u000c' };

/** Quotes the text as a FEEL string literal. */
export function stringLiteral(written: Written): Written {
  const offsets = [0];
  let text = '"';
  Array.from(written.text).reduce((at, character) => {
    const literal = LONG_ESCAPES[character] ?? JSON.stringify(character).slice(1, -1);
    for (let unit = 0; unit < literal.length; unit += 1) offsets.push(at);
    text += literal;
    return at + character.length;
  }, 0);
  offsets.push(Math.max(0, written.text.length - 1));
  return rewritten(written, `${text}"`, offsets);
}

/** Returns null if the text is absent or blank. */
export function filled(written: Written | null): Written | null {
  return written === null || written.text.trim() === '' ? null : written;
}
