/** Writes the decision `d` as a table. Each row has its input entries and its output, separated by `|`. */
import { TurnBudget } from '../../../../definitions/feel.ts';

const text = (feel) => `<text>${feel.trim().replaceAll('<', '&lt;')}</text>`;
const PLATFORMS = { camunda7: 'Camunda Platform', camunda8: 'Camunda Cloud' };

/** @param inputs each has an expression, a type and optional allowed values, separated by `:` */
export function tableFile(
  rows,
  { inputs = ['a:number'], policy = 'UNIQUE', dialect = 'camunda8', items = '', otherwise = '' } = {},
) {
  const columns = inputs.map((input) => input.split(':'));
  const declared = dialect === 'standard' ? [...new Set(columns.map(([name]) => name))] : [];
  const clauses = columns.map(
    ([name, type, allowed]) =>
      `<input><inputExpression typeRef="${type}">${text(name)}</inputExpression>${allowed ? `<inputValues>${text(allowed)}</inputValues>` : ''}</input>`,
  );
  const rules = rows.map((row) => {
    const cells = row.split('|').map(text);
    const entries = cells.slice(0, -1).map((cell) => `<inputEntry>${cell}</inputEntry>`);
    return `<rule>${entries.join('')}<outputEntry>${cells.at(-1)}</outputEntry></rule>`;
  });
  const platform =
    dialect === 'standard'
      ? ''
      : `xmlns:modeler="http://camunda.org/schema/modeler/1.0" modeler:executionPlatform="${PLATFORMS[dialect]}"`;
  return `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="m" name="m" namespace="urn:m" ${platform}>${items}
    ${declared.map((name) => `<inputData id="${name}" name="${name}"/>`).join('')}
    <decision id="d" name="d">
    ${declared.map((name) => `<informationRequirement><requiredInput href="#${name}"/></informationRequirement>`).join('')}
    <decisionTable hitPolicy="${policy}">${clauses.join('')}
    <output>${otherwise && `<defaultOutputEntry>${text(otherwise)}</defaultOutputEntry>`}</output>
    ${rules.join('\n')}
    </decisionTable></decision></definitions>`;
}

export function decide({ models }, inputs) {
  return models[0].decisions[0].evaluate((name) => inputs[name], new TurnBudget(0));
}
