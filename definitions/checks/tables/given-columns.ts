/** Pairs the input columns of a decision table with the values that a task gives them. */
import type { SourceText, TableInput } from '../../dmn/model.ts';
import { compileExpression, isFeel } from '../../feel.ts';
import type { FlowNode } from '../../model/model.ts';
import { withoutStrings } from './check-cells.ts';
import type { GivenValue } from './given-values.ts';

export interface GivenColumn extends GivenValue {
  readonly input: TableInput;
  /** The cells that match every value are left out. */
  readonly cells: readonly SourceText[];
}

/** Lists only the columns that read an input, or a field of one, unchanged. */
export function givenColumnsOf(node: FlowNode): readonly GivenColumn[] {
  if (node.kind !== 'businessRuleTask' || node.implementation.kind !== 'decision') return [];
  const { decision, call } = node.implementation;
  // A pinned version may have another table than the package's own.
  if (decision === null || typeof call?.binding === 'object') return [];
  const model = decision.sources.find(({ file }) => file === decision.place.file);
  const table = model?.decisions.find(({ place }) => place === decision.place)?.logic;
  if (table?.kind !== 'decision-table') return [];
  return table.inputs.flatMap((input, index) => {
    const [name = '', ...path] = input.source.text.trim().split('.');
    if (!decision.inputs.some((each) => each.name === name) || path.some((key) => /\W/.test(key))) return [];
    const param = node.params.find((each) => each.name === name);
    if (param === undefined && (/\W/.test(name) || !isFeel(name))) return [];
    const cells = table.rules
      .flatMap((rule) => rule.inputs[index] ?? [])
      .filter(({ text }) => text.trim() !== '-');
    return { input, cells, path, expression: param?.expression ?? compileExpression(name) };
  });
}

/** Null passes no test such as `> 10000`, so it falls through to the rule for all other values unless a cell names it. */
export function needsValue({ cells }: GivenColumn): boolean {
  const tests = cells.map(({ text }) => withoutStrings(text));
  return tests.some((test) => /[<>]|\.\./.test(test)) && !tests.some((test) => /\bnull\b/.test(test));
}
