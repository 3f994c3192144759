/** Finds what a decision model declares about the inputs of its tables. */
import type { DmnModel, ItemDefinition, TableInput, TypeReference } from '../../dmn/model.ts';

export interface DeclaredType {
  /** The built-in type in lower case, or the empty string. */
  readonly name: string;
  /** The type of the variable that the column reads, which a modeler's default for the column may contradict. */
  readonly nameOfVariable?: string;
  /** Each value passes all of these unary tests. */
  readonly allowed: readonly string[];
}

/** Longer chains of item definitions are not followed. */
const MAX_CHAIN_LENGTH = 20;

export function typeNameOf(type: TypeReference | null | undefined): string {
  return type?.text.replace(/^.*:/, '') ?? '';
}

export function declaredTypesOf(model: DmnModel): (input: TableInput) => DeclaredType {
  const items = new Map(model.items.map((item) => [item.name, item]));
  const variables = new Map(
    [...model.inputs, ...model.decisions].map(({ variable }) => [variable.name, variable.type]),
  );
  const chainOf = (type: TypeReference | null | undefined): readonly ItemDefinition[] => {
    const chain: ItemDefinition[] = [];
    for (
      let item = items.get(typeNameOf(type));
      item && chain.length < MAX_CHAIN_LENGTH;
      item = items.get(typeNameOf(item.type))
    )
      chain.push(item);
    return chain;
  };
  return (input) => {
    const [root = '', ...path] = input.source.text.trim().split('.');
    let ofVariable = chainOf(variables.get(root));
    for (const key of path) {
      const component = ofVariable.at(-1)?.components.find(({ name }) => name === key);
      ofVariable = component === undefined ? [] : [component, ...chainOf(component.type)];
    }
    const ofColumn = chainOf(input.type);
    const limits = [...ofColumn, ...ofVariable].flatMap((item) => [item.allowedValues, item.typeConstraint]);
    return {
      name: typeNameOf((ofColumn.at(-1) ?? input).type).toLowerCase(),
      nameOfVariable: typeNameOf(ofVariable.at(-1)?.type ?? (path.length === 0 ? variables.get(root) : null)),
      // Camunda does not enforce allowed values.
      allowed:
        model.dialect === 'standard'
          ? [input.allowedValues, ...limits].flatMap((each) => each?.text ?? [])
          : [],
    };
  };
}
