/** A process's diagram with marks and badges. It pans by dragging and with the arrow keys. */
import type { RefObject } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ProcessDiagram } from '../api/responses.ts';
import { asError } from '../api/use-api.ts';
import { IconButton } from '../components/icon.tsx';
import { Empty } from '../components/layout.tsx';
import { Problem } from '../components/loaded.tsx';
import type { Decoration, DiagramViewer } from './viewer.ts';

interface DiagramProps extends Decoration {
  diagram: ProcessDiagram;
  /** The id is null if the click was not on a flow node. */
  onSelect: (elementId: string | null) => void;
}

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
  if (props.diagram.xml !== null) return <Canvas key={props.diagram.xml} {...props} />;
  return (
    <Empty icon="process">
      This process has no diagram, and none could be laid out. Draw one in a BPMN modeler.
    </Empty>
  );
}

function Canvas(props: DiagramProps) {
  const container = useRef<HTMLDivElement>(null);
  const drag = useRef({ x: 0, y: 0, distance: 0 });
  const { viewer, error } = useViewer(container, props, () => drag.current.distance < 5);
  useEffect(() => viewer?.decorate(props), [viewer, JSON.stringify([props.marks, props.badges])]);
  if (error) return <Problem error={error} />;
  return (
    <div class="diagram">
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
      <div class="diagram-tools">
        <IconButton name="plus" label="Zoom in" onClick={() => viewer?.zoom(1.25)} />
        <IconButton name="minus" label="Zoom out" onClick={() => viewer?.zoom(0.8)} />
        <IconButton name="fit" label="Show the whole diagram" onClick={() => viewer?.fit(true)} />
      </div>
    </div>
  );
}

function useViewer(container: RefObject<HTMLDivElement | null>, props: DiagramProps, isClick: () => boolean) {
  const [state, setState] = useState<{ viewer?: DiagramViewer; error?: Error }>({});
  const latest = useRef(props);
  latest.current = props;
  useEffect(() => {
    const { xml, elements } = props.diagram;
    const resizes = new ResizeObserver(() => viewer?.fit(false));
    let viewer: DiagramViewer | undefined;
    const open = async (): Promise<void> => {
      const { DiagramViewer } = await import('./viewer.ts');
      const element = container.current;
      if (element === null) return;
      viewer = new DiagramViewer(element, (id) => {
        if (isClick()) latest.current.onSelect(elements.some((each) => each.id === id) ? id : null);
      });
      await viewer.open(xml ?? '', elements[0]?.id ?? '');
      viewer.decorate(latest.current);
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
