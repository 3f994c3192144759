/** `environment` of `package.yaml`: the variables whose values may stand in addresses and names of `channels.yaml`. */
import { isScalar, isSeq } from 'yaml';
import type { YamlEntry } from '../notations/yaml/reader.ts';

/** A package may not read the variables that begin with `SUTRA_`, which are the engine's settings. */
const VARIABLE_NAME = /^(?!SUTRA_)[A-Za-z_]\w{0,199}$/;

export function readEnvironmentNames(root: YamlEntry | null): ReadonlySet<string> {
  const names = new Set<string>();
  const list = root?.node('environment');
  if (root === null || list === undefined) return names;
  const { file } = root;
  const rule =
    'environment must be a list of the names of variables, such as [BROKER_HOST]; none may begin with SUTRA_';
  if (!isSeq(list)) root.error(file.codes.valueInvalid, rule, 'environment');
  for (const item of isSeq(list) ? list.items : []) {
    if (isScalar(item) && typeof item.value === 'string' && VARIABLE_NAME.test(item.value))
      names.add(item.value);
    else file.error(file.codes.valueInvalid, rule, item.range[0]);
  }
  return names;
}
