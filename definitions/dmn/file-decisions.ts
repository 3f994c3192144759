/** Combines all decisions of one file into one, for a task that names the file or for validating a message. */
import { setProperty } from '../data/values/value.ts';
import { anyType } from '../feel/compile/conformance.ts';
import type { FeelValue } from '../feel/runtime.ts';
import type { DecisionProblem } from './decision-run.ts';
import type { Decision, DecisionModel } from './decisions.ts';
import { columnOf, rowsOf } from './result-rows.ts';

/** Gives a context with an entry for each output column that has a value. A table that collects gives lists. */
export function allColumnsOf(model: DecisionModel): Decision {
  return combinedDecision(model, (results) => {
    const columns: Record<string, FeelValue> = {};
    for (const [{ shape }, value] of results) {
      for (const name of shape.names) {
        const values = columnOf(rowsOf(value, shape), name);
        const column = shape.rows === 'list' ? values : values[0];
        if (column !== undefined) setProperty(columns, name, column);
      }
    }
    return columns;
  });
}

/** Gives a list with `{value, code, severity}` for each output of each hit. The last two are the column's annotations, or null. */
export function allHitsOf(model: DecisionModel): Decision {
  return combinedDecision(model, (results) =>
    results.flatMap(([{ shape, name: decisionName }, result]) => {
      const logic = model.source.decisions.find(({ name }) => name === decisionName)?.logic;
      return rowsOf(result, shape).flatMap((row) =>
        shape.names.flatMap((name, index) => {
          const { code = null, severity = null } =
            logic?.kind === 'decision-table' ? (logic.outputs[index] ?? {}) : {};
          return columnOf([row], name).flatMap((value) =>
            value === null ? [] : [{ value, code, severity }],
          );
        }),
      );
    }),
  );
}

function combinedDecision(
  model: DecisionModel,
  join: (results: readonly (readonly [Decision, FeelValue])[]) => FeelValue,
): Decision {
  const decisions = model.decisions.filter(({ kind }) => kind === 'decision');
  const inputs = new Map(decisions.flatMap((each) => each.inputs).map((input) => [input.name, input]));
  return {
    kind: 'decision',
    id: null,
    name: model.file,
    place: { file: model.file },
    inputs: [...inputs.values()],
    resultType: anyType,
    shape: { names: [model.file], rows: 'one' },
    versionTag: null,
    // The sources are not held here, so that lazy decisions can release them.
    get sources() {
      return decisions[0]?.sources ?? [];
    },
    evaluate: (lookup, turn, steps) => {
      const problems: DecisionProblem[] = [];
      const results = decisions.map((decision) => {
        const result = decision.evaluate(lookup, turn, steps);
        problems.push(...result.problems);
        return [decision, result.value] as const;
      });
      return { value: join(results), problems };
    },
  };
}
