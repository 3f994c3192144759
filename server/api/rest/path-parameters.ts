/** The zod schemas of ids and names in the paths of routes. Each refuses with SUTRA.OPERATE.ID_INVALID. */
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import { isUuid } from '../../../base/new-id.ts';
import { isDeploymentId } from '../../../engine/store/queries/deployments.ts';

export function pathParameter(isValid: (given: string) => boolean, wanted: string): z.ZodString {
  return z.string().check(({ value }) => {
    if (isValid(value)) return;
    throw new EngineError(
      'SUTRA.OPERATE.ID_INVALID',
      `${JSON.stringify(value.slice(0, 100))} is not ${wanted}`,
    );
  });
}

/** The id is converted to lower case, as the database writes it. */
export function uuidOf(what: string): z.ZodString {
  return pathParameter(isUuid, `${what}, which is a UUID`).toLowerCase();
}

/** The schema of a name in a path. It refuses NUL, which PostgreSQL cannot store, so no model has such a name. */
export function nameOf(what: string, maxLength: number): z.ZodString {
  const isName = (given: string): boolean => given.length <= maxLength && !given.includes('\u0000');
  return pathParameter(isName, `${what}: 1 to ${maxLength} characters, none of them U+0000`);
}

export const instanceParams = { id: uuidOf('an instance id') };

function numberOf(what: string): z.ZodType<number> {
  const wanted = `${what}, which is a number of GET /sutra/instances/{id}`;
  return pathParameter((given) => /^\d{1,15}$/.test(given), wanted).transform(Number);
}

export const tokenParams = { ...instanceParams, tokenId: numberOf('a token id') };

export const waitParams = { ...instanceParams, waitId: numberOf('the id of a wait') };

export const deploymentParams = {
  id: pathParameter(isDeploymentId, 'a deployment id: "dep-" and 24 hexadecimal digits'),
};
