/** Reports an input of a decision that neither its task nor a variable gives. The decision would read null, and still answer. */
import { quoteText } from '../../../base/quote-text.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import type { ProcessDefinition, ServiceTask } from '../../model/model.ts';
import { expressionsOf, readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { labelOf, warning, type LintCheck } from '../lint/lint-check.ts';
import { unset } from '../types/known.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';

/** Lists what the expressions of a process read. `fields` maps the name of a field to a path such as `order.amount`. */
interface Reads {
  readonly variables: ReadonlySet<string>;
  readonly fields: ReadonlyMap<string, string>;
}

export const checkDecisionInputs: LintCheck = (model) => {
  if (model.isOriginalFormat === true) return [];
  const typesOf = VariableTypes.ofPackage(new PackageFacts(model));
  return [...model.processes.values()].flatMap((process) => {
    const tasks = [...process.nodes.values()].flatMap((node) =>
      node.kind === 'businessRuleTask' && hasKnownDecision(node) ? [node] : [],
    );
    if (tasks.length === 0) return [];
    const reads = readsIn(process);
    return tasks.flatMap((task) =>
      readsAndWrites(task).decisionInputs.flatMap((name) => {
        const message = problemOf(name, task, typesOf(process), reads);
        return message === null ? [] : warning('SUTRA.LINT.DECISION_INPUT_MISSING', task.place, message);
      }),
    );
  });
};

/** A pinned version may have other inputs than the package's own. */
function hasKnownDecision({ implementation }: ServiceTask): boolean {
  return implementation.kind === 'decision' && typeof implementation.call?.binding !== 'object';
}

function problemOf(name: string, task: ServiceTask, types: VariableTypes, reads: Reads): string | null {
  const { process } = types.graph;
  if (process.messageVariables?.some((each) => each === name) === true) return null;
  const variable = types.lookUp(name, types.graph.beginOf(task));
  if (typeof variable !== 'string' && variable !== unset) return null;
  const field = typedFieldOf(name, task, types) ?? reads.fields.get(name);
  const example = field === undefined ? '' : `, such as ${field}`;
  const message = `The decision of ${labelOf(task)} reads ${quoteText(name)}, which it is not given and no earlier step sets, so it decides on null; give it an input ${quoteText(name)}${example}`;
  if (variable !== 'unlisted') return message;
  // A caller or an earlier step may bring any variable, so the advice needs a sign that this one is not among them.
  const isExpected = process.isForeign === true || process.variables.has(name) || reads.variables.has(name);
  if (isExpected || (field === undefined && task.params.length === 0)) return null;
  return `${message}, or declare the variable if it comes from outside`;
}

function typedFieldOf(name: string, task: ServiceTask, types: VariableTypes): string | undefined {
  const all = types.allAt(types.graph.beginOf(task)).type;
  const variables = all.kind === 'context' ? [...all.entries] : [];
  const holder = variables.find(([, type]) => type.kind === 'context' && type.entries.has(name));
  return holder && `${holder[0]}.${name}`;
}

function readsIn(process: ProcessDefinition): Reads {
  const expressions = expressionsOf(process);
  const fieldsIn = (tree: Expression, text: string): readonly (readonly [string, string])[] => [
    ...childExpressions(tree).flatMap((child) => fieldsIn(child, text)),
    ...(tree.kind === 'path' ? [[tree.property.name, text.slice(tree.from, tree.to)] as const] : []),
  ];
  return {
    variables: new Set(expressions.flatMap(({ names }) => names)),
    fields: new Map(expressions.flatMap(({ tree, text }) => fieldsIn(tree, text))),
  };
}
