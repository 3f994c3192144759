/** Lists the settings that an author has written on a BPMN element, whichever modeler they are from. */
import { attributeOf, type XmlAttribute, type XmlElement } from '../../data/xml/document.ts';
import { BPMN_NAMESPACE, Q_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import { registryOf } from '../check-names.ts';
import type { DialectContext } from '../dialect-context.ts';
import { messageOf } from '../messages.ts';

export interface Setting {
  /** The name with its usual prefix, which for Camunda 7's forks is `camunda`. A part follows a slash: `zeebe:ioMapping/output`. */
  readonly key: string;
  /** The name as the file has it. */
  readonly name: string;
  readonly element: XmlElement;
  readonly attribute?: XmlAttribute;
  /** The extension stands on the definition of an event, or on its message. */
  readonly isOnDefinition?: boolean;
}

/** A setting of a message event may also stand on its definition or on its message. */
export function settingsOf(context: DialectContext, node: XmlElement): readonly Setting[] {
  const holders = [node, ...bpmnChildren(node, 'messageEventDefinition')];
  const isCatch = /^(?:start|intermediateCatch|boundary)Event$|^receiveTask$/.test(node.localName);
  const messages = isCatch ? holders.flatMap((holder) => messageOf(context, holder) ?? []) : [];
  return [...holders, ...messages].flatMap((holder) => [
    ...holder.attributes
      .filter(isMeant)
      .map((attribute) => ({ key: keyOf(attribute), name: attribute.name, element: holder, attribute })),
    ...holder.children
      .filter(({ localName }) => /^(?:script|potentialOwner|humanPerformer)$/.test(localName))
      .map((element) => ({ key: element.localName, name: element.localName, element })),
    ...bpmnChildren(holder, 'extensionElements')
      .flatMap(({ children }) => children.flatMap(withParts))
      .map((setting) => ({ isOnDefinition: holder !== node, ...setting })),
  ]);
}

function withParts(element: XmlElement): readonly Setting[] {
  const key = keyOf(element);
  return [
    { key, name: element.name, element },
    ...element.attributes.filter(isMeant).map((attribute) => ({
      key: `${key}/${attribute.localName}`,
      name: `${attribute.name} of ${element.name}`,
      element,
      attribute,
    })),
    ...element.children.map((child) => ({
      key: `${key}/${child.localName}`,
      name: child.name,
      element: child,
    })),
  ];
}

/** Modelers leave blank attributes, and values such as `##WebService` that name nothing. */
function isMeant({ value }: XmlAttribute): boolean {
  return value.trim() !== '' && !value.startsWith('##');
}

function keyOf({ namespace, localName }: XmlElement | XmlAttribute): string {
  if (namespace === '' || namespace === BPMN_NAMESPACE) return localName;
  return `${namespace === Q_NAMESPACE ? 'q' : (registryOf(namespace)?.prefix ?? 'other')}:${localName}`;
}

/** Tells whether the element has a setting that only Sutra reads. */
export function hasOurSetting(node: XmlElement, settings: readonly Setting[]): boolean {
  const isBound = /^(?:channel|registered|decision|template):/.test(
    attributeOf(node, 'implementation') ?? '',
  );
  return isBound || settings.some(({ key }) => key.startsWith('q:'));
}
