/**
 * Parses the YAML of packages and messages. Aliases and anchors are refused, because they can expand a small file into a huge
 * value. `<<` is an ordinary key, which the typed reader then reports as unknown.
 */
import { isAlias, isMap, isNode, isScalar, visit, type YAMLMap } from 'yaml';
import { findYamlTypo } from '../../../base/file-text.ts';
import {
  MAX_PROBLEMS,
  parseYaml,
  type YamlProblem,
  type YamlLimits,
  type YamlText,
} from '../../../base/parse-yaml.ts';

export type { YamlProblem, YamlLimits, YamlText };

/** Works like `parseYaml`, and also refuses aliases, anchors and repeated keys. */
export function composeYaml(text: string, limits: YamlLimits): YamlText {
  const parsed = parseYaml(text, limits);
  if (parsed.faults.length > 0) return parsed;
  const faults: YamlProblem[] = [];
  visit(parsed.root, (_key, node) => {
    if (!isNode(node)) return undefined;
    if (faults.length >= MAX_PROBLEMS) return visit.BREAK;
    if (isMap(node)) noteDuplicateKeys(node, faults);
    const offset = node.range?.[0] ?? 0;
    if (isAlias(node)) {
      faults.push({ kind: 'alias', message: 'aliases are not allowed; write the value itself', offset });
    } else if (node.anchor !== undefined) {
      faults.push({ kind: 'alias', message: 'anchors are not allowed', offset });
    }
    return undefined;
  });
  const typo = faults[0]?.kind === 'syntax' ? findYamlTypo(text) : null;
  if (typo !== null) faults.unshift({ kind: 'syntax', ...typo });
  return { ...parsed, faults: faults.slice(0, MAX_PROBLEMS) };
}

function noteDuplicateKeys(map: YAMLMap, faults: YamlProblem[]): void {
  const seen = new Set<unknown>();
  for (const { key } of map.items) {
    if (!isScalar(key)) continue;
    if (seen.has(key.value)) {
      faults.push({
        kind: 'syntax',
        message: 'a key occurs twice in this mapping',
        offset: key.range?.[0] ?? 0,
      });
    }
    seen.add(key.value);
  }
}
