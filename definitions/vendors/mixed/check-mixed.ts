/** Gives advice where a file mixes our settings with another modeler's. It changes nothing of the translation. */
import type { Finding } from '../../../base/engine-error.ts';
import { asAdvice } from '../../advice.ts';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { isDocumentation } from '../../notations/bpmn/check/structure.ts';
import { BPMN_NAMESPACE, FLOW_NAMESPACE_PREFIX, Q_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import type { DialectCode } from '../codes.ts';
import type { DialectContext } from '../dialect-context.ts';
import { declaresQ } from '../made-for.ts';
import { conflicts, type Conflict } from './conflicts.ts';
import { hasOurSetting, settingsOf, type Setting } from './written-settings.ts';

const IGNORED: DialectCode = 'SUTRA.DIALECT.SETTING_IGNORED';
const SIDE_EFFECT: DialectCode = 'SUTRA.DIALECT.SETTING_AFFECTS_OTHERS';
const MAX_FINDINGS = 200;

/** A process gives this priority only to the tasks that have the setting which follows it. */
const PRIORITY_TAKERS: ReadonlyMap<string, string> = new Map([
  ['camunda:taskPriority', 'camunda:type'],
  ['zeebe:jobPriorityDefinition', 'zeebe:taskDefinition'],
]);

interface Node {
  readonly element: XmlElement;
  readonly settings: readonly Setting[];
}

type Problem = readonly [code: DialectCode, setting: Setting, rest: string];

/** @param isOwn whether the file has Sutra's defaults */
export function checkMixedSettings(context: DialectContext, isOwn: boolean): readonly Finding[] {
  const { document, report } = context;
  const vendor = context.isCamunda7 ? 'camunda7' : undefined;
  const findings = lostDialect(context);
  for (const process of bpmnChildren(document.root, 'process').filter((each) => !isDocumentation(each))) {
    const nodes = elementsIn(process).map((element) => ({ element, settings: settingsOf(context, element) }));
    for (const node of nodes) {
      if (!isOwn && !hasOurSetting(node.element, node.settings)) continue;
      const problems = [
        ...conflictsOf(node, isOwn ? 'sutra' : vendor),
        ...(isOwn ? [...zeebeRules(node), ...idlePriorities(node, nodes)] : []),
      ];
      for (const [code, { name, element, attribute }, rest] of problems) {
        const at = attribute ? document.placeOfAttribute(element, attribute) : document.placeOf(element);
        const place = { ...report.placeOf(node.element), ...at };
        findings.push(asAdvice({ code, severity: 'warning', message: `${name} ${rest}`, place }));
        if (findings.length >= MAX_FINDINGS) return findings;
      }
    }
  }
  return findings;
}

function elementsIn(element: XmlElement): readonly XmlElement[] {
  const isPart = ['extensionElements', 'messageEventDefinition'].includes(element.localName);
  return element.namespace !== BPMN_NAMESPACE || isPart
    ? []
    : [element, ...element.children.flatMap(elementsIn)];
}

const REPORTED_KEYS = new Set(conflicts.flatMap(({ settings }) => settings));

function* conflictsOf({ element, settings }: Node, dialect: Conflict['onlyIn']): Generator<Problem> {
  const byKey = new Map(settings.map((setting) => [setting.key, setting]));
  const find = (keys: readonly string[] = []): Setting | undefined =>
    keys.flatMap((key) => byKey.get(key) ?? [])[0];
  for (const setting of settings.filter(({ key }) => REPORTED_KEYS.has(key))) {
    // A flag that is off asks for nothing, except that `q:call` passes all variables by default.
    const isPropagation = setting.key.includes('/propagateAll') && byKey.has('q:call');
    if (setting.attribute?.value === 'false' && !isPropagation) continue;
    const row = conflicts.find(({ settings: keys, beside, without, on, onlyIn = dialect, unless }) => {
      if (!keys.includes(setting.key) || onlyIn !== dialect || on?.test(element.localName) === false)
        return false;
      const other = beside === undefined ? setting : find(beside);
      return (
        other !== undefined && find(without) === undefined && unless?.(setting, other, settings) !== true
      );
    });
    if (row !== undefined)
      yield [row.isSideEffect ? SIDE_EFFECT : IGNORED, setting, row.says(find(row.beside)?.name ?? '')];
  }
}

/** One element of Zeebe makes the whole file Camunda 8's, whatever dialect it states (`made-for.ts`). */
function zeebeRules({ settings }: Node): readonly Problem[] {
  const rest = `makes every step of this file run by Camunda 8's rules for conditions, variables, loops and compensation; use only q: settings, or write q:dialect="camunda8" on the definitions`;
  return settings
    .filter(({ key, attribute }) => attribute === undefined && /^zeebe:\w+$/.test(key))
    .map((setting) => [SIDE_EFFECT, setting, rest]);
}

function idlePriorities({ element, settings }: Node, nodes: readonly Node[]): readonly Problem[] {
  if (element.localName !== 'process') return [];
  return [...PRIORITY_TAKERS].flatMap(([priority, taker]): Problem[] => {
    const setting = settings.find(({ key }) => key === priority);
    const isOurCall = (node: Node): boolean =>
      attributeOf(node.element, 'implementation')?.startsWith('channel:') === true &&
      node.settings.every(({ key }) => key !== taker);
    const rest = `is ignored for tasks without ${taker}; use the priority of the channel's task instead`;
    return setting !== undefined && nodes.some(isOurCall) ? [[IGNORED, setting, rest]] : [];
  });
}

/** A modeler drops our namespace from a converted flow that has no `q:` element, and adds its own marks. */
function lostDialect({ document, isCamunda7, isCamunda8 }: DialectContext): Finding[] {
  const { root } = document;
  const isConverted = attributeOf(root, 'targetNamespace')?.startsWith(FLOW_NAMESPACE_PREFIX) === true;
  if (!isConverted || !(isCamunda7 || isCamunda8) || declaresQ(root)) return [];
  const message = `this file was converted from a flow, but a modeler's marks make it run by the rules of Camunda ${isCamunda8 ? 8 : 7}; write xmlns:q="${Q_NAMESPACE}" q:dialect="sutra" on the definitions`;
  return [asAdvice({ code: SIDE_EFFECT, severity: 'warning', message, place: document.placeOf(root) })];
}
