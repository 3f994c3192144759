/**
 * Converts YAML bodies to JSON text, so that the rules for JSON's keys, strings, numbers and depth apply to them.
 *
 * - Features that JSON lacks are refused: tags, anchors, aliases, infinity, and keys that are not scalars.
 * - Numbers keep their exact value.
 */
import { isMap, isScalar, isSeq, type ParsedNode, type Scalar } from 'yaml';
import { EngineError } from '../../base/engine-error.ts';
import { numberLiteral, readNumberLiteral } from '../../definitions/data/values/number-literal.ts';
import type { FeelNumber } from '../../definitions/data/values/number.ts';
import { composeYaml } from '../../definitions/data/yaml/document.ts';

/** YAML is for small, hand-written messages: its parser needs seconds for hostile text beyond this. */
export const MAX_CHARACTERS = 262_144;
export const MAX_DEPTH = 64;

/** @throws EngineError SUTRA.CODEC.PAYLOAD_TOO_LARGE, SUTRA.CODEC.PAYLOAD_INVALID, SUTRA.CODEC.NUMBER_INEXACT */
export function yamlToJson(text: string, channel: string): string {
  if (text.length > MAX_CHARACTERS) {
    throw new EngineError(
      'SUTRA.CODEC.PAYLOAD_TOO_LARGE',
      `The YAML body on channel ${channel} has ${String(text.length)} characters; at most ${String(MAX_CHARACTERS)} are read.`,
      { attributes: { limit: MAX_CHARACTERS } },
    );
  }
  const { root, problems } = composeYaml(text, { maxDepth: MAX_DEPTH, isCoreOnly: true });
  const [problem] = problems;
  if (problem !== undefined) throw unreadable(channel, problem.message);
  return jsonOf(root, channel);
}

function unreadable(channel: string, reason: string): EngineError {
  return new EngineError(
    'SUTRA.CODEC.PAYLOAD_INVALID',
    `The body on channel ${channel} is not readable YAML: ${reason}.`,
  );
}

/** Tags are refused: JSON has no form for the values of `!!binary` or `!!set`. */
function jsonOf(node: ParsedNode | null, channel: string): string {
  if (node === null) return 'null';
  if (isScalar(node) && node.tag === undefined) return scalarJson(node, channel);
  if (isSeq(node) && node.tag === undefined) {
    return `[${node.items.map((item) => jsonOf(item, channel)).join(',')}]`;
  }
  if (!isMap(node) || node.tag !== undefined) throw unreadable(channel, 'tags are not allowed');
  const keys = new Set<string>();
  const entries = node.items.map(({ key, value }) => {
    if (key.tag !== undefined) throw unreadable(channel, 'tags are not allowed');
    // A key is taken as it is written: `1.10` is the key "1.10".
    if (!isScalar(key) || keys.has(key.source))
      throw unreadable(channel, 'a key is no text, or occurs twice');
    keys.add(key.source);
    return `${JSON.stringify(key.source)}:${jsonOf(value, channel)}`;
  });
  return `{${entries.join(',')}}`;
}

function scalarJson({ value, source }: Scalar.Parsed, channel: string): string {
  if (typeof value !== 'number') return JSON.stringify(value);
  const number = readNumber(source);
  if (number !== null) return numberLiteral(number);
  throw new EngineError(
    'SUTRA.CODEC.NUMBER_INEXACT',
    `The body on channel ${channel} holds a number that cannot be kept exactly; send it as text.`,
  );
}

/** No supported number has more octal digits than this, and converting a longer literal would be slow. */
const MAX_RADIX_CHARACTERS = 7_000;

/** Also reads the spellings that only YAML has: `+1`, `007`, `.5`, `5.`, `0x1F`, `0o17`. Returns null for `.inf` and `.nan`. */
function readNumber(source: string): FeelNumber | null {
  if (/^0[xo]/.test(source)) {
    return source.length > MAX_RADIX_CHARACTERS ? null : readNumberLiteral(BigInt(source).toString());
  }
  const unsigned = source.replace(/^[-+]/, '');
  const literal = unsigned
    .replace(/^\./, '0.')
    .replace(/\.(?=[eE]|$)/, '')
    .replace(/^0+(?=\d)/, '');
  return readNumberLiteral(source.startsWith('-') ? `-${literal}` : literal);
}
