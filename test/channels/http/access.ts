import { loadSettings } from '../../../config/load.ts';
import { packageAccess } from '../../../config/package-access.ts';

/** The default rules for packages, with these secrets by reference. */
export function accessWith(secrets: Readonly<Record<string, string>>) {
  const resolve = (reference: string) => {
    const secret = secrets[reference];
    return secret === undefined
      ? ({ ok: false, message: 'not set' } as const)
      : ({ ok: true, secret } as const);
  };
  return packageAccess(loadSettings({ env: {}, cwd: import.meta.dirname }).settings, { resolve });
}
