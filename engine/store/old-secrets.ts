/** Tells where releases before 0.9.0 may have stored secrets in texts. Migration 98 has listed those tenants. */
import type { Statement } from './driver/database.ts';
import { returningRows } from './driver/returning.ts';

export interface OldSecrets {
  readonly tenant: string;
  /** The time of the upgrade. */
  readonly writtenBefore: Date;
}

/** Scans the table, which has at most a row for each tenant. */
export const LIST_OLD_SECRETS: Statement = {
  name: 'list_old_secrets',
  text: `
SELECT tenant, written_before AS "writtenBefore"
FROM old_text`,
};

export const listOldSecrets = returningRows<OldSecrets>(LIST_OLD_SECRETS);
