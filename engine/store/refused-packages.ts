/** Remembers which packages were refused while a deployment was active. */
import { returningNothing, returningOne } from './driver/returning.ts';

/** Scans the table, which is small. It keeps the last 100 ids, which is a guess. */
export const NOTE_REFUSED_PACKAGE = {
  name: 'note_refused_package',
  text: `
UPDATE deployment
SET refused_ids = ($3::text || refused_ids)[1:100]
WHERE tenant = $1::text AND module = $2::text AND state = 'active' AND $3::text <> ALL (refused_ids)`,
};

export const noteRefusedPackage =
  returningNothing<[tenant: string, module: string, packageId: string]>(NOTE_REFUSED_PACKAGE);

/** Scans the table, which is small. */
export const READ_OVERTAKEN = {
  name: 'read_overtaken',
  text: `
SELECT bool_and(state <> 'active') IS TRUE AS "isOvertaken"
FROM deployment
WHERE $1::text = ANY (refused_ids)`,
};

/** Tells whether the package was refused, and the deployment that was active then has been replaced since. */
export const readOvertaken = returningOne<{ readonly isOvertaken: boolean }, [packageId: string]>(
  READ_OVERTAKEN,
);
