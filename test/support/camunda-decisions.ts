/** Decision models and their callers, as the Camunda Modeler writes them. */

const MODELER = 'xmlns:modeler="http://camunda.org/schema/modeler/1.0"';
const ZEEBE = 'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"';

export function camundaDmn(version: 7 | 8, inside: string): string {
  const platform = version === 7 ? 'Camunda Platform' : 'Camunda Cloud';
  return `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" ${MODELER} ${ZEEBE}
  xmlns:camunda="http://camunda.org/schema/1.0/dmn" id="drd" name="DRD" namespace="http://camunda.org/schema/1.0/dmn"
  modeler:executionPlatform="${platform}">${inside}</definitions>`;
}

/** A decision with a label that is not its id. */
export function labelled(id: string, inside: string, requires: readonly string[] = []): string {
  const required = requires.map(
    (other) => `<informationRequirement><requiredDecision href="#${other}"/></informationRequirement>`,
  );
  return `<decision id="${id}" name="Label of ${id}">${required.join('')}${inside}</decision>`;
}

/** A Camunda 8 model whose one decision gives `feel`. */
export function literalDmn(id: string, feel: string, tag?: string): string {
  const tagged =
    tag === undefined ? '' : `<extensionElements><zeebe:versionTag value="${tag}"/></extensionElements>`;
  return camundaDmn(8, labelled(id, `${tagged}<literalExpression><text>${feel}</text></literalExpression>`));
}

/** A process that runs the nodes in turn. A node is its tag, its attributes and its extension elements. */
export function camundaBpmn(
  version: 7 | 8,
  id: string,
  nodes: readonly (readonly [tag: string, attributes: string, extensions?: string])[],
  extensions = '',
): string {
  const elements = [['startEvent', ''], ...nodes].map(([tag, attributes, inside = ''], index) => {
    const flow =
      index === 0
        ? ''
        : `<sequenceFlow id="${id}-f${index}" sourceRef="${id}-${index - 1}" targetRef="${id}-${index}"/>`;
    return `<${tag} id="${id}-${index}" ${attributes}><extensionElements>${inside}</extensionElements></${tag}>${flow}`;
  });
  const vendor = version === 7 ? 'xmlns:camunda="http://camunda.org/schema/1.0/bpmn"' : ZEEBE;
  return `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" ${vendor} id="defs" targetNamespace="urn:test">
<process id="${id}" isExecutable="true"><extensionElements>${extensions}</extensionElements>${elements.join('\n')}</process></definitions>`;
}
