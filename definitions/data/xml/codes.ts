/** Error codes of the XML layer. All of them are found at deploy time; nothing was changed or started. */
import type { CodeTable } from '../../../base/engine-error.ts';
import { refusal } from '../../codes.ts';

export const xmlCodes = {
  'SUTRA.XML.TOO_LARGE': refusal(
    'An XML file has more bytes than the limit allows.',
    'Split the file, or take pictures and other embedded data out of it.',
  ),
  'SUTRA.XML.EMPTY': refusal(
    'An XML file holds nothing.',
    'Export the model again; the file was probably cut off while it was written.',
  ),
  'SUTRA.XML.ENCODING_INVALID': refusal(
    'The bytes of an XML file are not text in the encoding that the file declares.',
    'Save the file as UTF-8.',
  ),
  'SUTRA.XML.ENCODING_UNSUPPORTED': refusal(
    'An XML file declares an encoding other than UTF-8, UTF-16 with a mark, US-ASCII or ISO-8859-1.',
    'Save the file as UTF-8 and declare that, or leave the declaration out.',
  ),
  'SUTRA.XML.VERSION_UNSUPPORTED': refusal(
    'An XML file declares a version other than 1.0.',
    'Declare version="1.0".',
  ),
  'SUTRA.XML.DOCTYPE_FORBIDDEN': refusal(
    'An XML file has a document type declaration. These can define entities and name other files.',
    'Remove the <!DOCTYPE …> from the file; no model needs it.',
  ),
  'SUTRA.XML.NOT_WELL_FORMED': refusal(
    'A file is not well-formed XML: tags do not match, an attribute is repeated, a prefix is undeclared, …',
    'Repair the file at the reported line and column, or export it again.',
  ),
  'SUTRA.XML.TOO_DEEP': refusal(
    'The elements of an XML file are nested deeper than the limit allows.',
    'No modeler writes such a file; check where it comes from.',
  ),
  'SUTRA.XML.TOO_MANY_ELEMENTS': refusal(
    'An XML file has more elements, or one element more attributes, than the limit allows.',
    'Split the model into several files.',
  ),
  'SUTRA.XML.VALUE_TOO_LONG': refusal(
    'A name, an attribute or a text in an XML file is longer than the limit allows.',
    'Shorten the value at the reported place.',
  ),
  'SUTRA.XML.UNREADABLE': refusal(
    'An element or attribute is named `__proto__`, `constructor` or `prototype`.',
    'Rename it.',
  ),
} as const satisfies CodeTable;

export type XmlCode = keyof typeof xmlCodes;
