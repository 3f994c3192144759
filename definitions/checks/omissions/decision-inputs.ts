/** Reports an input of a decision that neither its task nor a variable gives. The decision would read null, and still answer. */
import { quoteText } from '../../../base/quote-text.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import type { ServiceTask } from '../../model/model.ts';
import { expressionsOf, readsAndWrites, takesAnyVariables } from '../../model/variables/reads-and-writes.ts';
import { reachedFrom } from '../../model/variables/write-graph.ts';
import { labelOf, warning, type LintCheck } from '../lint/lint-check.ts';
import { unset } from '../types/known.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';

interface Names {
  /** The process's expressions read these variables. */
  readonly variables: ReadonlySet<string>;
  /** This maps the name of each known field to its first path, such as `order.amount`. */
  readonly fields: ReadonlyMap<string, string>;
}

export const checkDecisionInputs: LintCheck = (model) => {
  if (model.isOriginalFormat === true) return [];
  const typesOf = VariableTypes.ofPackage(PackageFacts.forCheck(model, 'an input that a decision lacks'));
  return [...model.processes.values()].flatMap((process) => {
    const tasks = [...process.nodes.values()].flatMap((node) =>
      node.kind === 'businessRuleTask' && hasKnownDecision(node) ? [node] : [],
    );
    if (tasks.length === 0) return [];
    const known = namesIn(typesOf(process));
    return tasks.flatMap((task) =>
      readsAndWrites(task).decisionInputs.flatMap((name) => {
        const message = problemOf(name, task, typesOf(process), known);
        return message === null ? [] : warning('SUTRA.LINT.DECISION_INPUT_MISSING', task.place, message);
      }),
    );
  });
};

/** A pinned version may have other inputs than the package's own. */
function hasKnownDecision({ implementation }: ServiceTask): boolean {
  return implementation.kind === 'decision' && typeof implementation.call?.binding !== 'object';
}

function problemOf(name: string, task: ServiceTask, types: VariableTypes, known: Names): string | null {
  const { process } = types.graph;
  if (process.messageVariables?.some((each) => each === name) === true) return null;
  const variable = types.lookUp(name, types.graph.beginOf(task));
  if (typeof variable !== 'string' && variable !== unset) return null;
  const field = known.fields.get(name);
  const example = field === undefined ? '' : `, such as ${field}`;
  const message = `The decision of ${labelOf(task)} reads ${quoteText(name)}, which it is not given and no earlier step sets, so it decides on null; give it an input ${quoteText(name)}${example}`;
  if (variable !== 'unlisted') return message;
  // A caller or an earlier step may bring any variable, so the advice needs a sign that this one is not among them.
  const isExpected = process.isForeign === true || process.variables.has(name) || known.variables.has(name);
  if (isExpected || (field === undefined && task.params.length === 0 && mayBeMerged(task, types)))
    return null;
  return `${message}, or declare the variable if it comes from outside`;
}

/** A person and a worker's error may bring any variable too, but a decision seldom relies on them. */
function mayBeMerged(task: ServiceTask, types: VariableTypes): boolean {
  const { graph } = types;
  if (takesAnyVariables(graph.process) || types.facts.callsOf(graph.process).length > 0) return true;
  return [...reachedFrom(graph.beginOf(task).points, 'previous')].some(
    ({ write }) =>
      write?.path.length === 0 &&
      !['person', 'error-report'].includes(write.origin.kind) &&
      types.fieldsOf(write).isOpen,
  );
}

/** Lists the fields that schemas, forms and expressions give the variables, each with its path. */
function typedFieldsIn(types: VariableTypes): readonly (readonly [string, string])[] {
  const values = [...types.graph.writesByName.values()]
    .flat()
    .flatMap(({ write }) => (write === null ? [] : types.fieldsOf(write).fields));
  return values.flatMap(({ path, value: { type } }) =>
    type.kind === 'context'
      ? [...type.entries.keys()].map((name) => [name, [...path, name].join('.')] as const)
      : [],
  );
}

function namesIn(types: VariableTypes): Names {
  const expressions = expressionsOf(types.graph.process);
  const fieldsIn = (tree: Expression, text: string): readonly (readonly [string, string])[] => [
    ...childExpressions(tree).flatMap((child) => fieldsIn(child, text)),
    ...(tree.kind === 'path' ? [[tree.property.name, text.slice(tree.from, tree.to)] as const] : []),
  ];
  return {
    variables: new Set(expressions.flatMap(({ names }) => names)),
    fields: new Map(
      [
        ...typedFieldsIn(types),
        ...expressions.flatMap(({ tree, text }) => fieldsIn(tree, text)),
      ].toReversed(),
    ),
  };
}
