/**
 * Makes labels break where the modeler broke them. A file has no line breaks, only a box that fits the text in the modeler's
 * font. So the text must be as wide here as it was there, also on a machine without that font.
 */
import type TextRenderer from 'bpmn-js/lib/draw/TextRenderer';
import type Viewer from 'bpmn-js/lib/Viewer';
import type ElementRegistry from 'diagram-js/lib/core/ElementRegistry';

const FONT_FAMILY = 'Arial, sans-serif';
const INNER_SIZE = 12;
const OUTER_SIZE = 11;
const LINE_HEIGHT = 1.2;
/** The text has this width in Arial of 100 px. */
const SAMPLE = { text: 'Check the order and send an invoice', width: 1629 };
/** These factors are tried, because single words still differ between two fonts after the scaling. */
const WIDENINGS = [1, 1.04, 1.08, 1.12, 1.16, 1.2];
const UNLIMITED_WIDTH = 100_000;
/** The engine's layout leaves room for a wider font, so its pictures can have larger letters. */
const PICTURE_SCALE = 1.1;

/** Returns the modeler's fonts, scaled down if the browser has a wider one in the place of Arial. */
export function modelerFonts(isPicture: boolean): { defaultStyle: object; externalStyle: object } {
  const context = document.createElement('canvas').getContext('2d');
  if (context !== null) context.font = `100px ${FONT_FAMILY}`;
  const scale = Math.min(1, SAMPLE.width / (context?.measureText(SAMPLE.text).width ?? SAMPLE.width));
  const styleOf = (size: number): object => {
    const fontSize = Math.round(size * scale * (isPicture ? PICTURE_SCALE : 1) * 10) / 10;
    // bpmn-js multiplies the line height by the whole part of the size.
    return { fontFamily: FONT_FAMILY, fontSize, lineHeight: (LINE_HEIGHT * size) / Math.floor(fontSize) };
  };
  return { defaultStyle: styleOf(INNER_SIZE), externalStyle: styleOf(OUTER_SIZE) };
}

interface Drawn {
  readonly bpmnElement?: { readonly name?: string };
  readonly label?: { readonly bounds?: { x: number; width: number; height: number } };
}

interface Parsed {
  readonly definitions?: { readonly diagrams?: readonly { plane?: { planeElement?: readonly Drawn[] } }[] };
}

/** Widens each label of a file before it is drawn, until its words are whole and it has no more lines than were saved. */
export function widenLabels(viewer: Viewer): void {
  const renderer = viewer.get<TextRenderer>('textRenderer');
  const sizeOf = (text: string, width: number): { width: number; height: number } =>
    renderer.getDimensions(text, { box: { width, height: 0 }, style: renderer.getExternalStyle() });
  viewer.on<Parsed>('import.parse.complete', ({ definitions }) => {
    for (const { bpmnElement, label } of definitions?.diagrams?.flatMap(
      ({ plane }) => plane?.planeElement ?? [],
    ) ?? []) {
      const [text, bounds] = [bpmnElement?.name, label?.bounds];
      if (text === undefined || bounds === undefined || bounds.width <= 0) continue;
      const wordWidth = sizeOf(text.replaceAll(/[\s-]+/g, '\n'), UNLIMITED_WIDTH).width;
      const widths = WIDENINGS.map((factor) => Math.ceil(bounds.width * factor));
      const fitting = widths.filter((width) => sizeOf(text, width).height < bounds.height + OUTER_SIZE / 2);
      const width = [...fitting, ...widths].find((each) => each >= wordWidth) ?? fitting[0] ?? bounds.width;
      bounds.x -= (width - bounds.width) / 2;
      bounds.width = width;
    }
  });
}

/** Moves the title of each frame from its middle, which may be far out of view, to its left corner. */
export function alignFrameTitles(elements: ElementRegistry): void {
  for (const { id } of elements.filter(
    (element) => element['type'] === 'bpmn:SubProcess' && element['collapsed'] !== true,
  )) {
    const frame = elements.getGraphics(id);
    frame.classList.add('is-frame');
    for (const line of frame.querySelectorAll('tspan')) line.setAttribute('x', '20');
  }
}
