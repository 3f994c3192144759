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
  if (parsed.problems.length > 0) return parsed;
  const problems: YamlProblem[] = [];
  visit(parsed.root, (_key, node) => {
    if (!isNode(node)) return undefined;
    if (problems.length >= MAX_PROBLEMS) return visit.BREAK;
    if (isMap(node)) noteDuplicateKeys(node, problems);
    const offset = node.range?.[0] ?? 0;
    if (isAlias(node)) {
      problems.push({ kind: 'alias', message: 'aliases are not allowed; write the value itself', offset });
    } else if (node.anchor !== undefined) {
      problems.push({ kind: 'alias', message: 'anchors are not allowed', offset });
    }
    return undefined;
  });
  const typo = problems[0]?.kind === 'syntax' ? findYamlTypo(text) : null;
  if (typo !== null) problems.unshift({ kind: 'syntax', ...typo });
  return { ...parsed, problems: problems.slice(0, MAX_PROBLEMS) };
}

function noteDuplicateKeys(map: YAMLMap, problems: YamlProblem[]): void {
  const seen = new Set<unknown>();
  for (const { key } of map.items) {
    if (!isScalar(key)) continue;
    if (seen.has(key.value)) {
      problems.push({
        kind: 'syntax',
        message: 'a key occurs twice in this mapping',
        offset: key.range?.[0] ?? 0,
      });
    }
    seen.add(key.value);
  }
}
