/** Decrypts the payload fields of the rows that a statement returns. */
import { EngineError } from '../../../base/engine-error.ts';
import { HEAD_LENGTH, type Payload, type PayloadCipher } from '../../ports/payload-cipher.ts';

type PayloadField<Row> = { [Field in keyof Row]: Row[Field] extends Payload ? Field : never }[keyof Row];

/** Decrypts the rows in place, and returns them. */
export type OpenRows<Row> = <Rows extends readonly Row[]>(cipher: PayloadCipher, rows: Rows) => Rows;

/** Makes a function that decrypts rows. `fields` come from text and bytea columns, and `jsonFields` from jsonb columns. */
export function opening<Row>(
  ownerOf: (row: Row) => string,
  fields: readonly PayloadField<Row>[],
  jsonFields: readonly (keyof Row)[] = [],
): OpenRows<Row> {
  return (cipher, rows) => {
    for (const row of rows) {
      const owner = ownerOf(row);
      for (const field of fields) row[field] = cipher.open(row[field] as Row[typeof field] & Payload, owner);
      for (const field of jsonFields) row[field] = cipher.openJson(row[field], owner);
    }
    return rows;
  };
}

/** A claim leaves a damaged row out, so that it does not hold up the others. The cipher has logged it. */
export function withoutDamaged<Row>(open: OpenRows<Row>, cipher: PayloadCipher, rows: readonly Row[]): Row[] {
  return rows.filter((row) => {
    try {
      open(cipher, [row]);
      return true;
    } catch (error) {
      if (isDamage(error)) return false;
      throw error;
    }
  });
}

export function isDamage(error: unknown): boolean {
  if (!(error instanceof EngineError)) return false;
  return error.code === 'SUTRA.ENCRYPTION.DATA_DAMAGED' || error.code === 'SUTRA.STORE.DATA_DAMAGED';
}

/** SQL that selects the beginning of a payload, which says whether it is encrypted. */
export const headOf = (column: string): string => `substr(${column}, 1, ${HEAD_LENGTH}) AS head`;

/** A row with the first bytes of a payload, as `headOf` selects them. */
export type WithHead<Row> = Row & { readonly head: string | Uint8Array };

/** Replaces a payload's stored size with its decrypted size. */
export function withOpenSize<Field extends string, Row extends Readonly<Record<Field, number>>>(
  cipher: PayloadCipher,
  field: Field,
  { head, ...row }: WithHead<Row>,
): Row {
  const stored = row as unknown as Row;
  return { ...stored, [field]: cipher.openSize(head, stored[field]) };
}
