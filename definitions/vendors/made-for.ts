/**
 * Detects the engine that a file was made for, which decides the file's defaults.
 *
 * With `isOwn`, a file has Sutra's defaults whichever modeler drew it (`stated-dialect.ts`).
 * A file without Camunda 7's namespace counts as that engine's only if it says so and declares no Zeebe namespace.
 * Camunda's Web Modeler declares Camunda 7's namespace in files of Camunda 8 too, so the platform decides first.
 * A file that was converted to Camunda 8 may keep that namespace and name no platform. Its Zeebe jobs identify it.
 */
import { attributeOf, type XmlElement } from '../data/xml/document.ts';
import type { TimerDialect } from '../model/time/timer-definition.ts';
import { BPMN_NAMESPACE, Q_NAMESPACE } from '../notations/bpmn/namespaces.ts';
import { camunda7 } from './camunda7/registry.ts';
import { JBPM_NAMESPACE } from './jbpm/constants.ts';
import { startsAsJuel } from './translate-expression.ts';
import { zeebe } from './zeebe/registry.ts';

/** Camunda Modeler names the platform in an attribute of this namespace: `Camunda Platform` is 7, `Camunda Cloud` is 8. */
const MODELER = 'http://camunda.org/schema/modeler/1.0';

/** Target namespaces that the modelers of the forks give to new files, as `http://www.flowable.org/processdef`. */
const THEIR_TARGET = /^https?:\/\/(?:www\.)?(?:activiti|flowable|operaton)\.org\//;

/** Camunda 7's own examples and modelers use such target namespaces. */
const CAMUNDA_TARGET = /^https?:\/\/(?:www\.)?camunda\.(?:org|com)\/(?!schema\/zeebe)/;

export function declaresQ(root: XmlElement): boolean {
  return declares(root, [Q_NAMESPACE]);
}

/** A file for Sutra needs no `q:` element, but its tasks then name a channel, a function or a decision. */
export function hasOwnImplementation(element: XmlElement): boolean {
  const implementation = attributeOf(element, 'implementation') ?? '';
  return (
    /^(?:channel|registered|decision):/.test(implementation) || element.children.some(hasOwnImplementation)
  );
}

export function isMadeForCamunda7(root: XmlElement, isOwn: boolean): boolean {
  if (isOwn || isOnlyForCamunda8(root)) return false;
  if (declares(root, camunda7.namespaces)) return true;
  const target = attributeOf(root, 'targetNamespace') ?? '';
  const saysSo =
    platformOf(root) === 'Camunda Platform' || THEIR_TARGET.test(target) || CAMUNDA_TARGET.test(target);
  return !declares(root, zeebe.namespaces) && (saysSo || hasJuel(root));
}

/** Activiti and Flowable share Camunda 7's vocabulary, but not its rules of execution. */
export function isOfActivitiOrFlowable(root: XmlElement): boolean {
  // Camunda's older files give Activiti's namespace the prefix `camunda`.
  if (root.prefixes.get('camunda')?.includes('activiti') === true) return false;
  const isTheirs = (namespace: string): boolean => /activiti|flowable/.test(namespace);
  if (
    declares(
      root,
      camunda7.namespaces.filter((each) => !isTheirs(each)),
    )
  )
    return false;
  return declares(root, camunda7.namespaces) || isTheirs(attributeOf(root, 'targetNamespace') ?? '');
}

/** Whether a Camunda 7 file names Camunda Modeler as its exporter, or Camunda 7 as its platform. */
export function isOfCamunda7Modeler(root: XmlElement, isOwn: boolean): boolean {
  const saysSo =
    /^camunda modeler$/i.test(attributeOf(root, 'exporter') ?? '') || platformOf(root) === 'Camunda Platform';
  return saysSo && isMadeForCamunda7(root, isOwn);
}

/** Whether the file names Camunda 8 as its platform, or names none and has Zeebe jobs but no JUEL conditions. */
function isOnlyForCamunda8(root: XmlElement): boolean {
  const platform = platformOf(root);
  return platform === undefined ? hasZeebeJob(root) && !hasJuel(root) : platform === 'Camunda Cloud';
}

function hasZeebeJob({ namespace, localName, children }: XmlElement): boolean {
  return (
    (localName === 'taskDefinition' && zeebe.namespaces.includes(namespace)) || children.some(hasZeebeJob)
  );
}

/** Modelers declare namespaces that a file does not use, so a declaration counts only where no other engine's stands beside it. */
export function isMadeForCamunda8(root: XmlElement, isOwn: boolean): boolean {
  if (usesZeebe(root)) return true;
  if (isOwn) return false;
  return (
    platformOf(root) === 'Camunda Cloud' ||
    (declares(root, zeebe.namespaces) && !declares(root, camunda7.namespaces))
  );
}

export function isMadeForJbpm(root: XmlElement, isOwn: boolean): boolean {
  return !isOwn && declares(root, [JBPM_NAMESPACE]);
}

/** Tells which engine's reading of timers a file expects. It returns null for our own files and for those that do not say. */
export function timerDialectOf(root: XmlElement, isOwn: boolean): TimerDialect | null {
  const platform = platformOf(root);
  if (isOwn) return null;
  // A diagram that was converted from Camunda 7 keeps that namespace.
  if (platform === 'Camunda Cloud') return 'camunda8';
  if (!isMadeForCamunda7(root, isOwn)) return declares(root, zeebe.namespaces) ? 'camunda8' : null;
  return platform === 'Camunda Platform' || !declares(root, zeebe.namespaces) ? 'camunda7' : null;
}

function platformOf({ attributes }: XmlElement): string | undefined {
  return attributes.find(
    ({ namespace, localName }) => namespace === MODELER && localName === 'executionPlatform',
  )?.value;
}

function usesZeebe({ namespace, children }: XmlElement): boolean {
  return zeebe.namespaces.includes(namespace) || children.some(usesZeebe);
}

/** Conditions in `${…}` mark a file of Camunda 7, or of an engine that reads the files of its modelers. */
function hasJuel(element: XmlElement): boolean {
  const isCondition = element.namespace === BPMN_NAMESPACE && element.localName === 'conditionExpression';
  return (isCondition && startsAsJuel(element.text)) || element.children.some(hasJuel);
}

/** Whether the element or a descendant declares one of the namespaces. Hand-written files may declare them anywhere. */
function declares({ prefixes, children }: XmlElement, namespaces: readonly string[]): boolean {
  return (
    [...prefixes.values()].some((namespace) => namespaces.includes(namespace)) ||
    children.some((child) => declares(child, namespaces))
  );
}
