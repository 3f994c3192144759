/** A process's diagram with marks and badges. It pans by dragging and with the arrow keys. */
import type { ComponentChildren, RefObject } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { ProcessDiagram } from '../api/responses.ts';
import { asError } from '../api/use-api.ts';
import { download } from '../components/download.ts';
import { IconButton } from '../components/icon.tsx';
import { Empty } from '../components/layout.tsx';
import { Problem } from '../components/loaded.tsx';
import type { Decoration } from './decoration.ts';
import { Shapes } from './shapes.ts';
import type { DiagramViewer } from './viewer.ts';

interface DiagramProps extends Decoration {
  diagram: ProcessDiagram;
  /** The id is null if the click was not on a flow node. */
  onSelect: (elementId: string | null) => void;
}

/** A pointer that has moved this many pixels was dragged. */
const CLICK_DISTANCE = 5;

const KEY_STEPS: Readonly<Record<string, readonly [number, number]>> = {
  ArrowLeft: [60, 0],
  ArrowRight: [-60, 0],
  ArrowUp: [0, 60],
  ArrowDown: [0, -60],
};

/** Starts to load the diagram viewer while the page still waits for its data. */
export function usePreloadedViewer(): void {
  // A failure is ignored here, because `Canvas` imports the viewer again and reports it.
  useLayoutEffect(() => void import('./viewer.ts').catch(() => {}), []);
}

export function Diagram(props: DiagramProps) {
  const xml = props.diagram.picture?.xml ?? props.diagram.xml;
  if (xml !== null) return <Canvas key={xml} {...props} />;
  return (
    <Empty icon="process">
      This process has no diagram, and none could be laid out. Draw one in a BPMN modeler.
    </Empty>
  );
}

function Canvas({ diagram, marks, badges, onSelect }: DiagramProps) {
  const container = useRef<HTMLDivElement>(null);
  const drag = useRef({ x: 0, y: 0, distance: 0 });
  const shapes = useMemo(() => new Shapes(diagram), [diagram]);
  const [detail, setDetail] = useState<string | null>(null);
  const decoration = shapes.decoration({ marks, badges });
  const { viewer, error } = useViewer(container, diagram, decoration, (shapeId) => {
    if (drag.current.distance >= CLICK_DISTANCE) return;
    const shape = shapes.withId(shapeId);
    setDetail(shape.detail);
    onSelect(diagram.elements.find(({ id }) => id === shape.elementIds[0])?.id ?? null);
  });
  if (error) return <Problem error={error} />;
  return (
    <Frame diagram={diagram} viewer={viewer}>
      <div
        ref={container}
        class={viewer ? 'diagram-canvas' : 'diagram-canvas loading'}
        role="group"
        aria-label="Process diagram"
        tabIndex={0}
        onPointerDown={({ clientX, clientY }) => (drag.current = { x: clientX, y: clientY, distance: 0 })}
        onPointerMove={({ buttons, clientX, clientY }) => {
          if (buttons !== 1) return;
          const [dx, dy] = [clientX - drag.current.x, clientY - drag.current.y];
          drag.current = { x: clientX, y: clientY, distance: drag.current.distance + Math.hypot(dx, dy) };
          viewer?.pan(dx, dy);
        }}
        onWheel={(event) => {
          if (!event.ctrlKey) return;
          event.preventDefault();
          viewer?.zoom(event.deltaY < 0 ? 1.1 : 1 / 1.1);
        }}
        onKeyDown={(event) => {
          const step = KEY_STEPS[event.key];
          if (step === undefined) return;
          event.preventDefault();
          viewer?.pan(...step);
        }}
      />
      {detail !== null && (
        <div class="diagram-detail">
          <pre role="region" aria-label="Definition" tabIndex={0}>
            {detail}
          </pre>
          <IconButton name="close" label="Close the definition" onClick={() => setDetail(null)} />
        </div>
      )}
    </Frame>
  );
}

/** Holds the canvas and its buttons, in the page or over the whole window. */
function Frame(props: {
  diagram: ProcessDiagram;
  viewer: DiagramViewer | undefined;
  children: ComponentChildren;
}) {
  const { diagram, viewer, children } = props;
  const [fillsWindow, setFillsWindow] = useState(false);
  const { xml, elements } = diagram;
  const processId = (): string | undefined =>
    elements.find(({ parentId }) => elements.every(({ id }) => id !== parentId))?.parentId;
  return (
    <div
      class={fillsWindow ? 'diagram fills-window' : 'diagram'}
      tabIndex={-1}
      onKeyDown={(event) => {
        if (event.key !== 'Escape' || !fillsWindow) return;
        // A dialog around the diagram stays open.
        event.preventDefault();
        setFillsWindow(false);
      }}
    >
      {children}
      <div class="diagram-tools">
        <IconButton name="plus" label="Zoom in" onClick={() => viewer?.zoom(1.25)} />
        <IconButton name="minus" label="Zoom out" onClick={() => viewer?.zoom(0.8)} />
        <IconButton name="fit" label="Show the whole diagram" onClick={() => viewer?.fit(true)} />
        <IconButton
          name={fillsWindow ? 'close' : 'expand'}
          label={fillsWindow ? 'Back to the page' : 'Fill the window'}
          onClick={() => setFillsWindow(!fillsWindow)}
        />
        {xml !== null && (
          <IconButton
            name="download"
            label="Download as BPMN"
            onClick={() => download(new File([xml], `${processId() ?? 'process'}.bpmn`))}
          />
        )}
      </div>
    </div>
  );
}

function useViewer(
  container: RefObject<HTMLDivElement | null>,
  diagram: ProcessDiagram,
  decoration: Decoration,
  onClick: (shapeId: string) => void,
) {
  const [state, setState] = useState<{ viewer?: DiagramViewer; error?: Error }>({});
  const latest = useRef({ decoration, onClick });
  latest.current = { decoration, onClick };
  useEffect(() => {
    state.viewer?.decorate(decoration);
    state.viewer?.follow();
  }, [state.viewer, JSON.stringify(decoration)]);
  useEffect(() => {
    const { xml, picture, elements } = diagram;
    const resizes = new ResizeObserver(() => viewer?.fit(false));
    let viewer: DiagramViewer | undefined;
    const open = async (): Promise<void> => {
      const { DiagramViewer } = await import('./viewer.ts');
      const element = container.current;
      if (element === null) return;
      viewer = new DiagramViewer(element, picture !== null, (id) => latest.current.onClick(id));
      await viewer.open(picture?.xml ?? xml ?? '', (picture?.shapes ?? elements)[0]?.id ?? '');
      viewer.decorate(latest.current.decoration);
      element.style.setProperty('--natural-height', `${viewer.naturalHeight()}px`);
      resizes.observe(element);
      setState({ viewer });
    };
    open().catch((thrown: unknown) => setState({ error: asError(thrown) }));
    return () => {
      resizes.disconnect();
      viewer?.destroy();
    };
  }, []);
  return state;
}
