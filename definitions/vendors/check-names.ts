/** Reports extensions of known vendors that have no meaning, or one that is refused. */
import { attributeOf, type XmlAttribute, type XmlElement } from '../data/xml/document.ts';
import { shown } from '../data/xml/shown.ts';
import { BPMN_NAMESPACE } from '../notations/bpmn/namespaces.ts';
import { camunda7 } from './camunda7/registry.ts';
import type { DialectContext } from './dialect-context.ts';
import { jbpm } from './jbpm/registry.ts';
import { becomesTask } from './listener-tasks.ts';
import { type DialectRegistry, type ExtensionRow, findRow } from './registry.ts';
import { zeebe } from './zeebe/registry.ts';

export const dialectRegistries: readonly DialectRegistry[] = [zeebe, camunda7, jbpm];

export function registryOf(namespace: string): DialectRegistry | null {
  return dialectRegistries.find(({ namespaces }) => namespaces.includes(namespace)) ?? null;
}

/** Checks the extensions of `element` and its descendants, except in processes that are not executed. */
export function checkNames(
  context: DialectContext,
  element: XmlElement,
  isSkipped: (process: XmlElement) => boolean,
): void {
  const visit = (current: XmlElement, owner: string): void => {
    for (const attribute of current.attributes) checkAttribute(context, current, attribute);
    for (const child of current.children) {
      const isExtensions = child.namespace === BPMN_NAMESPACE && child.localName === 'extensionElements';
      // The children of a refused element are not checked, because they are refused with it.
      if (checkElement(context, child, owner) && isRead(child) && !isSkipped(child))
        visit(child, isExtensions ? current.localName : child.localName);
    }
  };
  visit(element, element.localName);
}

/** Whether an element's content is checked. Diagrams and the extensions of unknown vendors are not. */
function isRead({ namespace }: XmlElement): boolean {
  return namespace === BPMN_NAMESPACE || registryOf(namespace) !== null;
}

function checkAttribute(context: DialectContext, element: XmlElement, attribute: XmlAttribute): void {
  // An attribute without a prefix on a vendor's element is the vendor's too.
  const namespace = attribute.namespace === '' ? element.namespace : attribute.namespace;
  const registry = registryOf(namespace);
  if (registry === null) return;
  const row = findRow(registry, 'attribute', attribute.localName, element.localName);
  const { report } = context;
  if (row === null || row === 'misplaced') {
    const known = registry.rows.filter(({ kind }) => kind === 'attribute');
    report.attributeWarning(
      row === null ? 'SUTRA.DIALECT.NAME_UNKNOWN' : 'SUTRA.DIALECT.NAME_MISPLACED',
      element,
      attribute,
      unread(context, registry, attribute.name, attribute.localName, element.localName, row, known),
    );
  } else if (row.status === 'refused' && isRefused(attribute, row)) {
    report.attributeError(
      'SUTRA.DIALECT.EXTENSION_REFUSED',
      element,
      attribute,
      refused(attribute.name, row),
    );
  }
}

function isRefused(attribute: XmlAttribute, row: ExtensionRow): boolean {
  const value = attribute.value.trim();
  return value !== '' && row.harmless?.includes(value) !== true;
}

function checkElement(context: DialectContext, element: XmlElement, owner: string): boolean {
  const registry = registryOf(element.namespace);
  if (registry === null) return true;
  const row = findRow(registry, 'element', element.localName, owner);
  const { report } = context;
  if (row === null || row === 'misplaced') {
    const known = registry.rows.filter(({ kind }) => kind === 'element');
    report.warning(
      row === null ? 'SUTRA.DIALECT.NAME_UNKNOWN' : 'SUTRA.DIALECT.NAME_MISPLACED',
      element,
      unread(context, registry, element.name, element.localName, owner, row, known),
    );
    return false;
  }
  if (becomesTask(context, element)) return false;
  const isIgnored = /^(?:execution|task)Listeners$/.test(element.localName) && context.listeners === 'ignore';
  if (row.status === 'refused' || row.status === 'listener' || isIgnored) {
    reportRefused(context, element, row);
    return false;
  }
  // The content of jBPM's elements and of `localization` is never executed, so it is not checked.
  return registry !== jbpm && element.localName !== 'localization';
}

function reportRefused(context: DialectContext, element: XmlElement, row: ExtensionRow): void {
  const { report, listeners } = context;
  const isListener = row.status !== 'refused';
  // Modelers leave the list behind when its last entry is deleted.
  if (/(?:Listener|Resource)s$/.test(element.localName) && element.children.length === 0) return;
  if (isListener && listeners !== 'refuse') {
    const code = ['class', 'delegateExpression', 'expression'].flatMap(
      (name) => attributeOf(element, name) ?? [],
    );
    const message = `${[element.name, ...code.map(shown)].join(' ')} is left out, as the package allows: what it does is not done`;
    report.warning('SUTRA.DIALECT.LISTENER_IGNORED', element, message);
    return;
  }
  const remedy = isListener ? '; or say listeners: ignore-unsupported in package.yaml' : '';
  const code = isListener ? 'SUTRA.DIALECT.CODE_NOT_EXECUTED' : 'SUTRA.DIALECT.EXTENSION_REFUSED';
  report.error(code, element, `${refused(element.name, row)}${remedy}`);
}

function refused(name: string, { note }: ExtensionRow): string {
  return `${name} is not executed: ${note}`;
}

function unread(
  { report }: DialectContext,
  registry: DialectRegistry,
  name: string,
  localName: string,
  owner: string,
  row: 'misplaced' | null,
  known: readonly ExtensionRow[],
): string {
  const risk = 'if the engine that the file was made for acts on it, the process runs differently here';
  if (row === 'misplaced') return `${name} is not executed on ${owner}; ${risk}`;
  const hint = report.suggest(
    localName,
    known.map((one) => one.name),
  );
  return `${name} is not a known extension of ${registry.name} and is not executed; ${risk}${hint}`;
}
