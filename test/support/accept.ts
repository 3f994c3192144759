/** For tests that make a harmful change on purpose. */
import { MIGRATION_CODES, RUNNING_SYSTEM_CODES } from '../../base/operate/acceptable.ts';

/** The path of a deployment that accepts every conflict with a running version. */
export const DEPLOY_ANYWAY = `/admin/deployments?accept=${RUNNING_SYSTEM_CODES.join(',')}`;

/** The `accept` of a migration that takes every finding. */
export const accept = MIGRATION_CODES;
