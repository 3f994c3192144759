/** Wraps the modeler of bpmn-js and its properties panel, for one version of one file. */
import { BpmnPropertiesPanelModule, BpmnPropertiesProviderModule } from 'bpmn-js-properties-panel';
import type { Connection, Element } from 'bpmn-js/lib/model/Types';
import Modeler from 'bpmn-js/lib/Modeler';
import type CommandStack from 'diagram-js/lib/command/CommandStack';
import type Canvas from 'diagram-js/lib/core/Canvas';
import type ElementRegistry from 'diagram-js/lib/core/ElementRegistry';
import type Overlays from 'diagram-js/lib/features/overlays/Overlays';
import type Selection from 'diagram-js/lib/features/selection/Selection';
import { getMid } from 'diagram-js/lib/layout/LayoutUtil';
import { getBBox } from 'diagram-js/lib/util/Elements';
import type { ModelFinding, Vocabulary } from '../../base/operate/editor.ts';
import type { Options } from '../components/fields.tsx';
import { collapsedShapes } from '../diagram/collapsed.ts';
import { keepSettingsInCopies } from './copy-settings.ts';
import { nodeOf, sectionsOf } from './fields/element-sections.ts';
import { placeFinding, type PlacedFinding } from './fields/place-finding.ts';
import type { Section } from './fields/section.ts';
import { labelOf } from './fields/words.ts';
import { leaveAndReturn } from './leave-field.ts';
import { nodesIn, stringIn, tagOf, type ModdleNode } from './moddle.ts';
import { addGroups } from './panel/groups.tsx';
import type { PanelHost } from './panel/panel-host.ts';

/** A fitted diagram leaves this much room on each side, and on the left also the palette's width. */
const [MARGIN, PALETTE_WIDTH] = [40, 90];

export class Drawing {
  readonly #modeler: Modeler;
  readonly #canvas: Canvas;
  readonly #elements: ElementRegistry;
  readonly #table: Vocabulary['elements'];

  /** @param onChange is called when the model or the selection changes */
  constructor(
    container: HTMLElement,
    panel: HTMLElement,
    { descriptor, elements }: Vocabulary,
    host: PanelHost,
    onChange: (isEdit: boolean) => void,
  ) {
    this.#table = elements;
    this.#modeler = new Modeler({
      container,
      propertiesPanel: { parent: panel },
      moddleExtensions: { q: descriptor },
      additionalModules: [BpmnPropertiesPanelModule, BpmnPropertiesProviderModule],
      bpmnRenderer: {
        defaultFillColor: 'var(--surface)',
        defaultStrokeColor: 'var(--muted)',
        defaultLabelColor: 'var(--text)',
      },
    });
    this.#canvas = this.#modeler.get<Canvas>('canvas');
    this.#elements = this.#modeler.get<ElementRegistry>('elementRegistry');
    keepSettingsInCopies(this.#modeler);
    addGroups(this.#modeler, host);
    this.#modeler.on('commandStack.changed', () => onChange(true));
    this.#modeler.on(['selection.changed', 'root.set'], () => onChange(false));
  }

  async open(xml: string): Promise<void> {
    await this.#modeler.importXML(xml);
    this.fit();
  }

  async text(): Promise<string> {
    return (await this.#modeler.saveXML({ format: true })).xml ?? '';
  }

  get commands(): CommandStack {
    return this.#modeler.get<CommandStack>('commandStack');
  }

  get isEmpty(): boolean {
    return this.#elements.getAll().length === 1;
  }

  get selectedId(): string {
    const [element = this.#canvas.getRootElement()] = this.#modeler
      .get<Selection>('selection')
      .get() as Element[];
    return stringIn(nodeOf(element as Element), 'id');
  }

  /** A file may have a diagram for each of its processes. Those of sub-processes are reached through their shapes. */
  get diagrams(): Options {
    return nodesIn(this.#modeler.getDefinitions() as ModdleNode, 'diagrams').flatMap((diagram, index) =>
      nodesIn(nodesIn(diagram, 'plane')[0], 'bpmnElement')
        .filter((node) => !node.$instanceOf('bpmn:SubProcess'))
        .map((node) => [String(index), stringIn(node, 'name') || stringIn(node, 'id')] as const),
    );
  }

  async openDiagram(index: number): Promise<void> {
    await this.#modeler.open(nodesIn(this.#modeler.getDefinitions() as ModdleNode, 'diagrams')[index]);
    this.fit();
  }

  sectionsOf(element: Element): readonly Section[] {
    return sectionsOf(this.#modeler, this.#table, element);
  }

  /** Hands any text that is still being typed to the model. */
  finishTyping(): void {
    this.#modeler.get<{ complete(): void }>('directEditing').complete();
    leaveAndReturn();
  }

  place(finding: ModelFinding): PlacedFinding | undefined {
    const element = this.#find(finding.elementId);
    if (element === undefined) return undefined;
    const node = nodeOf(element);
    return placeFinding(finding, stringIn(node, 'name') || labelOf(tagOf(node)), this.sectionsOf(element));
  }

  mark(findings: readonly PlacedFinding[], onClick: (finding: PlacedFinding) => void): void {
    const overlays = this.#modeler.get<Overlays>('overlays');
    overlays.remove({ type: 'finding' });
    const byElement = Map.groupBy(findings, ({ elementId }) => this.#find(elementId));
    for (const { shape, ids } of collapsedShapes(this.#elements))
      byElement.set(
        shape as Element,
        findings.filter(({ elementId }) => ids.has(elementId ?? '')),
      );
    for (const [element, own] of byElement) {
      const worst = own.find(({ severity }) => severity === 'error') ?? own[0];
      if (element?.parent === undefined || worst === undefined) continue;
      const html = Object.assign(document.createElement('span'), {
        className: `finding-badge is-${worst.severity}`,
        textContent: own.length === 1 ? '!' : String(own.length),
        title: own.map(({ message }) => message).join('\n'),
        onclick: () => onClick(worst),
      });
      overlays.add(element, 'finding', { position: badgePosition(element), html });
    }
  }

  select(elementId: string | null): void {
    const element = this.#find(elementId);
    const shapes = element?.parent === undefined ? [] : [element];
    for (const shape of shapes) this.#canvas.scrollToElement(shape, MARGIN);
    this.#modeler.get<Selection>('selection').select(shapes);
  }

  #find(id: string | null): Element | undefined {
    if (id === null) return undefined;
    const pools = () => this.#elements.filter(({ type }) => type === 'bpmn:Participant') as Element[];
    return (
      (this.#elements.get(id) as Element | undefined) ?? pools().find((pool) => nodeOf(pool)['id'] === id)
    );
  }

  fit(): void {
    this.#canvas.resized();
    const { inner, outer } = this.#canvas.viewbox();
    const [room, headroom] = [outer.width - PALETTE_WIDTH - 2 * MARGIN, outer.height - 2 * MARGIN];
    if (this.isEmpty || room <= 0 || headroom <= 0) return;
    const scale = Math.min(1, room / inner.width, headroom / inner.height);
    const [width, height] = [outer.width / scale, outer.height / scale];
    this.#canvas.viewbox({
      x: inner.x - (PALETTE_WIDTH + MARGIN) / scale,
      y: inner.y - (height - inner.height) / 2,
      width,
      height,
    });
  }

  zoom(steps: number): void {
    this.#modeler.get<{ stepZoom(steps: number): void }>('zoomScroll').stepZoom(steps);
  }

  destroy(): void {
    this.#modeler.destroy();
  }
}

/** A badge stands on the corner of a shape, and in the middle of an arrow. */
function badgePosition(element: Element): { top: number; left: number } {
  if (!('waypoints' in element)) return { top: -14, left: -10 };
  const [middle, box] = [getMid(element as Connection), getBBox(element)];
  return { top: middle.y - box.y - 10, left: middle.x - box.x - 10 };
}
