/**
 * Packs the JSON of a short snapshot or history row for storage: each common phrase, and the instance's id, becomes one
 * character.
 *
 * - The codes are the control characters that JSON never contains, so nothing is escaped and readers get the exact text.
 * - The first character, the mark, names the dictionary. Text that begins otherwise is not packed, so both forms are read side by side.
 * - A released dictionary never changes. Other phrases need a new dictionary, with a new format.
 * - No value is compared with another, so the length of an encrypted row does not reveal whether two values are alike.
 *
 * Deflate was rejected: it takes several times as long for texts this short, and a text column would need its output in base64.
 */
import { EngineError } from '../../../base/engine-error.ts';
import type { PayloadCipher } from '../../ports/payload-cipher.ts';
import type { OpenRows } from '../encryption/open-rows.ts';

/** A longer text is mostly data, which PostgreSQL compresses. The limit also bounds a row for readers that count stored bytes. */
const MAX_PACKED_LENGTH = 4_096;

/** The mark is followed by the length of the JSON, which reveals a text that was cut or edited. */
const LENGTH_DIGITS = 4;
const lengthOf = (json: string): string => String(json.length).padStart(LENGTH_DIGITS, '0');

const ID_CODE = '\x1f';
/** PostgreSQL refuses NUL, JSON may contain white space, and on Windows `psql` takes 0x1A for the end of a dump. */
const PHRASE_CODES = Array.from({ length: 30 }, (_, index) => String.fromCharCode(index + 1)).filter(
  (code) => !'\t\n\r\x1a'.includes(code),
);
const ANY_CODE = new RegExp(`[${PHRASE_CODES.join('')}${ID_CODE}]`, 'g');

class Dictionary {
  readonly mark: string;
  readonly #opening: string;
  readonly #anyPhrase: RegExp;
  readonly #codes: ReadonlyMap<string, string>;
  readonly #phrases: ReadonlyMap<string, string>;

  /**
   * @param mark replaces the `opening`, with which a text must begin to be packed
   * @param phrases get their codes by position. Of two that match at one place, the earlier is taken.
   */
  constructor(mark: string, opening: string, phrases: readonly string[]) {
    this.mark = mark;
    this.#opening = opening;
    this.#anyPhrase = new RegExp(phrases.map((phrase) => phrase.replace(/\W/g, '\\$&')).join('|'), 'g');
    this.#codes = new Map(phrases.map((phrase, index) => [phrase, PHRASE_CODES[index] ?? phrase]));
    this.#phrases = new Map([...this.#codes].map(([phrase, code]) => [code, phrase]));
  }

  pack(json: string, instanceId: string): string {
    if (json.length > MAX_PACKED_LENGTH || !json.startsWith(this.#opening)) return json;
    const rest = json.slice(this.#opening.length).replaceAll(instanceId.toLowerCase(), ID_CODE);
    let packed = this.mark + lengthOf(json);
    let end = 0;
    // This loop is a third faster than `replace` with a function.
    for (let found = this.#anyPhrase.exec(rest); found !== null; found = this.#anyPhrase.exec(rest)) {
      packed += rest.slice(end, found.index) + (this.#codes.get(found[0]) ?? found[0]);
      end = this.#anyPhrase.lastIndex;
    }
    return packed + rest.slice(end);
  }

  unpack(packed: string, instanceId: string): string {
    const phraseOf = (code: string): string =>
      code === ID_CODE ? instanceId.toLowerCase() : (this.#phrases.get(code) ?? '');
    const start = this.mark.length + LENGTH_DIGITS;
    const json = this.#opening + packed.slice(start).replace(ANY_CODE, phraseOf);
    if (packed.slice(this.mark.length, start) !== lengthOf(json)) throw damaged(instanceId);
    return json;
  }
}

export const snapshotDictionary = new Dictionary('\x01', '{"formatVersion":1,"instanceId":"', [
  '","deploymentId":"dep-',
  '","processId":"',
  '","status":"running","nextSequence":',
  '","status":"completed","nextSequence":',
  ',"scopes":[{"id":0,"parentId":null,"elementId":"',
  '","ownerTokenId":null,"variables":{',
  '}}],"tokens":[{"id":',
  '}}],"tokens":[],"waits":[],"aliases":[',
  ',"scopeId":0,"elementId":"',
  '","state":"waiting","arrivedByFlowId":"',
  '"}],"waits":[{"kind":"',
  ',"tokenId":',
  ',"elementId":"',
  '","channel":"',
  '","requestChannel":"',
  '","idempotencyKey":"',
  '","aliases":[],"attempt":1}',
  ',{"kind":"timer","id":',
  '","dueAtMs":',
  ',"purpose":"call-timeout"}',
  '],"aliases":[],"replyTo":{"channel":"',
  '],"replyTo":{"channel":"',
  '","dedupKey":null},"failure":null}',
  '","dedupKey":"',
  ',"failure":null',
]);

export const historyDictionary = new Dictionary('\x02', '[{"event":"', [
  '","detail":{}},{"event":"entered","elementId":"',
  '","detail":{}},{"event":"completed","elementId":"',
  '","detail":{}},{"event":"',
  '}},{"event":"entered","elementId":"',
  '}},{"event":"completed","elementId":"',
  '}},{"event":"messageReceived","elementId":"',
  '}},{"event":"',
  'started","elementId":"',
  'taskCompleted","elementId":"',
  'flowTaken","elementId":"',
  'ended","elementId":null,"detail":{"status":"completed"}}]',
  '","elementId":"',
  '","detail":{"channel":"',
  '","detail":{"taskId":"',
  '","detail":{"flowId":"',
  '","detail":{"processId":"',
  '","detail":{',
  '","channel":"',
  '","workerId":"',
  '","attempts":1,"parkedAt":"',
  '","lockedAt":"',
  '","messageType":null,"dedupKey":',
  '","messageType":null,"key":"',
  '","dedupKey":"',
  '","idempotencyKey":"',
  ':call-',
]);

const DICTIONARIES = new Map([snapshotDictionary, historyDictionary].map((each) => [each.mark, each]));

/**
 * Returns the JSON of a stored snapshot or history row, which may be encrypted, packed or both.
 * @throws SUTRA.STORE.DATA_DAMAGED, and the errors of `PayloadCipher.open`
 */
export function openPacked(cipher: PayloadCipher, stored: string, instanceId: string): string {
  const text = cipher.open(stored, instanceId);
  const mark = text.charAt(0);
  if (!PHRASE_CODES.includes(mark)) return text;
  const dictionary = DICTIONARIES.get(mark);
  if (dictionary === undefined) throw damaged(instanceId);
  return dictionary.unpack(text, instanceId);
}

/** Makes a function that applies `openPacked` to one field of each row, unless it is null. */
export function openingPacked<Row>(instanceIdOf: (row: Row) => string, field: keyof Row): OpenRows<Row> {
  return (cipher, rows) => {
    for (const row of rows) {
      const stored = row[field];
      if (typeof stored === 'string')
        row[field] = openPacked(cipher, stored, instanceIdOf(row)) as typeof stored;
    }
    return rows;
  };
}

function damaged(instanceId: string): EngineError {
  const message = `the stored snapshot or history of instance ${instanceId} is damaged`;
  return new EngineError('SUTRA.STORE.DATA_DAMAGED', message, { attributes: { instanceId } });
}
