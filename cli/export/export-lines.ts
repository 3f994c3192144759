/** Turns the pages of an export into lines. An instance that is larger than a page comes in parts, and still gets one line. */
import { toPlainJsonContent } from '../../definitions/data/values/plain-json.ts';
import { rowOf, rowsOf, stringField, type Row } from '../client/row.ts';

/** Each piece has the JSON of some items of a list. It is kept as bytes, because a whole list may be too long for a string. */
interface Parts {
  readonly id: string | null;
  readonly userTasks: Uint8Array[];
  readonly history: Uint8Array[];
}

const LISTS = ['userTasks', 'history'] as const;
const NEWLINE = Buffer.from('\n');
const COMMA = Buffer.from(',');

export class ExportLines {
  #parts: Parts | null = null;

  /** Returns the bytes of the lines that this page completes. */
  of(page: Row): readonly Uint8Array[] {
    const part = rowOf(page, 'part');
    if (part !== null) {
      this.#keep(part);
      return [];
    }
    const parts = this.#parts;
    this.#parts = null;
    const instances = rowsOf(page, 'instances');
    const [first] = instances;
    if (parts !== null && first?.['id'] === parts.id) return joined(first, parts);
    return [Buffer.concat(instances.flatMap((instance) => [jsonOf(instance), NEWLINE]))];
  }

  #keep(part: Row): void {
    const id = stringField(part, 'id');
    if (this.#parts?.id !== id) this.#parts = { id, userTasks: [], history: [] };
    for (const list of LISTS) {
      const [pieces, items] = [this.#parts[list], rowsOf(part, list)];
      if (items.length === 0) continue;
      if (pieces.length > 0) pieces.push(COMMA);
      pieces.push(jsonOf(items).subarray(1, -1));
    }
  }
}

function joined({ userTasks, history, ...fields }: Row, parts: Parts): readonly Uint8Array[] {
  const lists = LISTS.flatMap((list) => [Buffer.from(`,"${list}":[`), ...parts[list], Buffer.from(']')]);
  return [jsonOf(fields).subarray(0, -1), ...lists, Buffer.from('}\n')];
}

function jsonOf(data: unknown): Uint8Array {
  const content = toPlainJsonContent(data);
  return typeof content === 'string' ? Buffer.from(content) : content;
}
