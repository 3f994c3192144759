/** Decides which dialect of FEEL a BPMN file uses. */
import type { XmlElement } from '../data/xml/document.ts';
import type { FeelDialect } from '../feel.ts';
import { camunda7 } from './camunda7/registry.ts';
import { declaresQ, isOfCamunda7Modeler } from './made-for.ts';
import { zeebe } from './zeebe/registry.ts';

/**
 * Returns Camunda's dialect for a file that uses a Zeebe element, or that declares a namespace of Camunda and is not our own.
 * The Modeler declares its namespaces in every file that it saves, so they do not count in a native file.
 */
export function feelDialectOf(root: XmlElement, isOwn = declaresQ(root)): FeelDialect {
  const declared = new Set<string>();
  let usesZeebe = false;
  const pending = [root];
  for (let element = pending.pop(); element !== undefined; element = pending.pop()) {
    for (const namespace of element.prefixes.values()) declared.add(namespace);
    usesZeebe ||= zeebe.namespaces.includes(element.namespace);
    for (const child of element.children) pending.push(child);
  }
  const declaresCamunda = [...zeebe.namespaces, ...camunda7.namespaces].some((namespace) =>
    declared.has(namespace),
  );
  // The Modeler drops the namespace from a file that uses nothing of it.
  if (isOfCamunda7Modeler(root, isOwn)) return 'camunda';
  return usesZeebe || (declaresCamunda && !isOwn) ? 'camunda' : 'standard';
}
