/** Adds our sections to the properties panel of bpmn-js, between its general fields and its documentation. */
import { Group, useLayoutState } from '@bpmn-io/properties-panel';
import type { Element } from 'bpmn-js/lib/model/Types';
import type Modeler from 'bpmn-js/lib/Modeler';
import { useLayoutEffect, useReducer, useRef } from 'preact/hooks';
import { nodeOf } from '../fields/element-sections.ts';
import { hasValues } from '../fields/section.ts';
import type { PanelHost } from './panel-host.ts';
import { SectionView } from './section-view.tsx';

interface PanelGroup {
  readonly id: string;
}

/** Our sections replace these groups of the library. A message is found by its channel, and needs no name. */
const REPLACED = ['timer', 'multiInstance', 'message'];
/** Our provider runs after the library's, which has 1,000. */
const PRIORITY = 500;

export function addGroups(modeler: Modeler, host: PanelHost): void {
  const getGroups = (element: Element) => (groups: readonly PanelGroup[]) => {
    const kept = groups.filter(({ id }) => !REPLACED.includes(id));
    const ours = host.sectionsOf(element).map((section) => ({
      id: `sutra-${section.id}`,
      label: section.label,
      component: Group,
      shouldOpen: section.isRare !== true || hasValues(section),
      entries: [{ id: section.id, component: GroupBody, host }],
    }));
    return [
      ...kept.filter(({ id }) => id !== 'documentation').map((group) => ({ ...group, shouldOpen: true })),
      ...ours,
      ...kept.filter(({ id }) => id === 'documentation'),
    ];
  };
  modeler
    .get<{ registerProvider(priority: number, provider: object): void }>('propertiesPanel')
    .registerProvider(PRIORITY, { getGroups });
}

function GroupBody({ id, element, host }: { id: string; element: Element; host: PanelHost }) {
  const [, render] = useReducer<number, null>((count) => count + 1, 0);
  const [, setOpen] = useLayoutState(['groups', `sutra-${id}`, 'open']);
  const body = useRef<HTMLDivElement>(null);
  const elementId = nodeOf(element)['id'];
  useLayoutEffect(() => host.subscribe(() => render(null)), []);
  useLayoutEffect(() => {
    const { wanted } = host;
    if (wanted === null || wanted.elementId !== elementId) return;
    const field = body.current?.querySelector(`[data-field="${CSS.escape(wanted.fieldId ?? '')}"]`);
    if (!field) return;
    host.wanted = null;
    setOpen(true);
    for (const fold of body.current?.querySelectorAll('details') ?? []) fold.open ||= fold.contains(field);
    requestAnimationFrame(() => field.querySelector<HTMLElement>('input, select, textarea, button')?.focus());
  });
  const section = host.sectionsOf(element).find((each) => each.id === id);
  const findings = host.findings.filter((finding) => finding.elementId === elementId);
  return (
    <div ref={body} class="panel-body" onPointerDown={holdButton}>
      {section && <SectionView key={element} section={section} host={host} findings={findings} />}
    </div>
  );
}

/** A finding that comes or goes moves the buttons below it. A button that is already pressed must still get its click. */
function holdButton({ target, pointerId }: PointerEvent): void {
  if (target instanceof HTMLButtonElement) target.setPointerCapture(pointerId);
}
