/** Finds the rules by which a single file is read: those of the package in whose folder it lies. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { PackageRules } from '../definitions/model/rules.ts';
import { PACKAGE_FILE, readIdentity } from '../definitions/package/identity.ts';

/** Returns undefined if no folder above the file has a `package.yaml`. The file itself need not exist. */
export function rulesAround(path: string): PackageRules | undefined {
  const folder = dirname(resolve(path));
  const file = join(folder, PACKAGE_FILE);
  if (!existsSync(file)) return folder === dirname(folder) ? undefined : rulesAround(folder);
  const files = [{ path: PACKAGE_FILE, content: readFileSync(file) }];
  const { stopsAtNullConditions } = readIdentity(files, undefined).allowed;
  return stopsAtNullConditions === undefined ? {} : { stopsAtNullConditions };
}
