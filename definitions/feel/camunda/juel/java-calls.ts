/** Translates methods and indexes into calls of feel/camunda/java-methods.ts, for the behaviour `exact-translation`. */
import { decisionAccessor } from './decision-result.ts';
import { asValue, called, type FeelKind, type FeelText, quoted, written } from './feel-text.ts';
import type { Replacements } from './paths.ts';
import type { JuelNode } from './tree.ts';

/** The result type of each method. The patterns match `name/argument count`. */
const RESULTS: readonly (readonly [FeelKind, RegExp])[] = [
  ['number', /^(?:size\/0|length\/0|indexOf\/1)$/],
  ['string', /^(?:(?:toString|toLowerCase|toUpperCase|trim)\/0|concat\/1|substring\/[12])$/],
  [
    'boolean',
    /^(?:is(?:Empty|Blank)\/0|(?:equals|equalsIgnoreCase|startsWith|endsWith|contains|containsKey)\/1)$/,
  ],
];

/** Translates a method call or index with the source language's exact rules. Returns null to keep the ordinary translation. */
export function javaCall(
  node: JuelNode,
  of: (inner: JuelNode) => FeelText,
  replacements: Replacements,
  language: 'juel' | 'groovy' | 'javascript',
): FeelText | null {
  if (node.kind !== 'method' && node.kind !== 'index') return null;
  const { base, offset } = node;
  if (base.kind === 'name' && base.name === 'execution') return null;
  const accessor = decisionAccessor(node, of, replacements);
  if (accessor !== null) return accessor;
  const element = (index: JuelNode, how: string): FeelText =>
    called(offset, 'juelIndex', [asValue(of(base)), asValue(of(index)), quoted(how)]);
  if (node.kind === 'index') {
    const isLiteral = node.index.kind === 'number' || node.index.kind === 'string';
    return language !== 'juel' || isLiteral ? element(node.index, language) : null;
  }
  const { method, args } = node;
  const [first] = args;
  if (method === 'get' && first !== undefined && args.length === 1) return element(first, 'get');
  const [kind] = RESULTS.find(([, methods]) => methods.test(`${method}/${args.length}`)) ?? [];
  if (kind === undefined) return null;
  const listed = args.flatMap((argument, index) => [index === 0 ? '' : ', ', asValue(of(argument))]);
  const operands = [
    asValue(of(base)),
    quoted(`${language} ${method}`),
    written(offset, ['[', ...listed, ']']),
  ];
  return called(offset, 'juelCall', operands, { kind, isTotal: true });
}
