/** Wraps bpmn-js in a small interface. This file is a separate chunk of the bundle, which loads with the first diagram. */
import type { Shape } from 'bpmn-js/lib/model/Types';
import Viewer from 'bpmn-js/lib/Viewer';
import type Canvas from 'diagram-js/lib/core/Canvas';
import type ElementRegistry from 'diagram-js/lib/core/ElementRegistry';
import type Overlays from 'diagram-js/lib/features/overlays/Overlays';
import { withCollapsedFailures } from './collapsed.ts';
import type { Decoration, Mark } from './decoration.ts';
import { alignFrameTitles, modelerFonts, widenLabels } from './labels.ts';
import 'bpmn-js/dist/assets/diagram-js.css';
import 'bpmn-js/dist/assets/bpmn-js.css';

const PADDING = 44;
/** Labels cannot be read below this scale, so a wide diagram is panned instead of shrunk further. */
const MIN_FITTED_SCALE = 0.65;
const PANNED_SCALE = 0.85;
const MAX_FITTED_SCALE = 1.1;
/** The view goes to the first of these marks that any shape has. */
const FOCUS_MARKS: readonly Mark[] = ['selected', 'failed', 'failing', 'active', 'heat-4', 'taken'];

/** Tokens and incidents can be at an end too, so the count of ended instances stands beside it. */
const BADGE_POSITIONS: Readonly<Record<string, { top: number; right: number }>> = {
  failed: { top: -12, right: 14 },
  failing: { top: -12, right: 44 },
  ended: { top: 7, right: -4 },
};

export class DiagramViewer {
  readonly #viewer: Viewer;
  readonly #canvas: Canvas;
  readonly #elements: ElementRegistry;
  #marks: Decoration['marks'] = [];
  /** Once the user has chosen a view, it no longer follows the marks. */
  #isMoved = false;

  /** @param isPicture the engine has laid the diagram out */
  constructor(container: HTMLElement, isPicture: boolean, onClick: (elementId: string) => void) {
    this.#viewer = new Viewer({
      container,
      bpmnRenderer: {
        defaultFillColor: 'var(--surface)',
        defaultStrokeColor: 'var(--diagram-line)',
        defaultLabelColor: 'var(--text)',
      },
      textRenderer: modelerFonts(isPicture),
    });
    widenLabels(this.#viewer);
    if (isPicture) this.#viewer.on('import.done', () => alignFrameTitles(this.#elements));
    this.#canvas = this.#viewer.get<Canvas>('canvas');
    this.#elements = this.#viewer.get<ElementRegistry>('elementRegistry');
    this.#viewer.on<{ element: { id: string; labelTarget?: { id: string } } }>(
      'element.click',
      ({ element }) => onClick((element.labelTarget ?? element).id),
    );
  }

  /** A file may have a diagram for each of its processes. The one that has `elementId` is shown. */
  async open(xml: string, elementId: string): Promise<void> {
    await this.#viewer.importXML(xml);
    const { diagrams = [] } = this.#viewer.getDefinitions() as { diagrams?: { id: string }[] };
    for (const { id } of diagrams) {
      if (this.#elements.get(elementId) === undefined) await this.#viewer.open(id);
    }
  }

  decorate(decoration: Decoration): void {
    const { marks, badges } = withCollapsedFailures(this.#elements, decoration);
    const overlays = this.#viewer.get<Overlays>('overlays');
    const isDrawn = (id: string): boolean => this.#elements.get(id) !== undefined;
    for (const [id, mark] of this.#marks) this.#canvas.removeMarker(id, `is-${mark}`);
    this.#marks = marks.filter(([id]) => isDrawn(id));
    for (const [id, mark] of this.#marks) this.#canvas.addMarker(id, `is-${mark}`);
    // Arrows share a line at a split or a merge, where one that was not taken must not cover the path.
    for (const { parentElement: group } of this.#canvas
      .getContainer()
      .querySelectorAll('.djs-connection.is-taken'))
      group?.parentElement?.append(group);
    overlays.remove({ type: 'badge' });
    for (const { elementId, kind, text } of badges.filter((badge) => isDrawn(badge.elementId))) {
      const html = Object.assign(document.createElement('span'), {
        className: `diagram-badge is-${kind}`,
        textContent: text,
      });
      // A badge stands above a frame, whose title is in that corner.
      const isOnCorner = kind === 'active' && !this.#elements.getGraphics(elementId).matches('.is-frame');
      const position = BADGE_POSITIONS[kind] ?? { top: isOnCorner ? -12 : -22, left: -10 };
      overlays.add(elementId, 'badge', { position, html, scale: { min: 0.85, max: 1 } });
    }
  }

  /** The height at which the diagram fits the container's width. */
  naturalHeight(): number {
    const { inner, outer } = this.#canvas.viewbox();
    const scale = Math.min(MAX_FITTED_SCALE, outer.width / (inner.width + 2 * PADDING));
    return (inner.height + 2 * PADDING) * readable(scale);
  }

  /** Fits the diagram into view. Unless `isWhole` is set, labels stay readable, and the view shows where the instances are. */
  fit(isWhole: boolean): void {
    this.#isMoved = isWhole;
    this.#canvas.resized();
    const { inner, outer } = this.#canvas.viewbox();
    if (outer.width === 0) return;
    const fitting = Math.min(
      MAX_FITTED_SCALE,
      outer.width / (inner.width + 2 * PADDING),
      outer.height / (inner.height + 2 * PADDING),
    );
    const scale = isWhole ? fitting : readable(fitting);
    const [width, height] = [outer.width / scale, outer.height / scale];
    const focus = this.#focus() ?? inner;
    this.#canvas.viewbox({
      x: edgeOf(inner.x, inner.width, width, focus.x),
      y: edgeOf(inner.y, inner.height, height, focus.y),
      width,
      height,
    });
  }

  /** Brings the instance back into view after its marks have changed. */
  follow(): void {
    const focus = this.#focus();
    if (this.#isMoved || focus === undefined) return;
    const { x, y, width, height } = this.#canvas.viewbox();
    const isSeen =
      focus.x + focus.width > x + PADDING &&
      focus.x < x + width - PADDING &&
      focus.y + focus.height > y &&
      focus.y < y + height;
    if (!isSeen) this.fit(false);
  }

  /** A frame has the marks of the steps in it, so the view goes to a step: the one that the instance reached last. */
  #focus(): Shape | undefined {
    const root = this.#canvas.getRootElement();
    for (const wanted of FOCUS_MARKS) {
      const shapes = this.#marks
        .filter(([id, mark]) => mark === wanted && this.#canvas.findRoot(id) === root)
        .map(([id]) => this.#elements.get(id) as Shape)
        .filter((element) => 'width' in element);
      const steps = shapes.filter(({ children }) => children.length === 0);
      // A token at a join only waits for work that is elsewhere.
      const shape = steps.findLast(({ type }) => !type.endsWith('Gateway')) ?? steps.at(-1) ?? shapes.at(-1);
      if (shape !== undefined) return shape;
    }
    return undefined;
  }

  zoom(factor: number): void {
    this.#isMoved = true;
    this.#canvas.zoom(Math.min(3, Math.max(0.1, this.#canvas.zoom() * factor)));
  }

  pan(dx: number, dy: number): void {
    this.#isMoved = true;
    this.#canvas.scroll({ dx, dy });
  }

  destroy(): void {
    this.#viewer.destroy();
  }
}

function readable(fittingScale: number): number {
  return fittingScale < MIN_FITTED_SCALE ? PANNED_SCALE : fittingScale;
}

/** Returns the start of the view on one axis. The view is centred on the diagram if that fits, and otherwise on the focus. */
function edgeOf(start: number, size: number, shown: number, focus: number): number {
  if (shown >= size + PADDING) return start + (size - shown) / 2;
  return Math.min(Math.max(focus + PADDING - shown / 2, start - PADDING), start + size + PADDING - shown);
}
