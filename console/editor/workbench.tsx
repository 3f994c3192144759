/** Arranges the canvas, the panel and the list of findings. */
import type { ShownModel } from '../../base/operate/editor.ts';
import { Select } from '../components/fields.tsx';
import { IconButton } from '../components/icon.tsx';
import { Empty } from '../components/layout.tsx';
import { Diagram } from '../diagram/diagram.tsx';
import type { Drawing } from './drawing.ts';
import { Findings, hold, UndoButtons } from './file-page.tsx';
import type { Session } from './session.ts';

/** A hidden workbench stays in the page, so that the drawing keeps its view and its undo steps. */
export function Workbench({ session, isHidden }: { session: Session; isHidden: boolean }) {
  const { model, content: drawing, canvas, panel } = session;
  // A field writes its text when it is left. If that happened later, it would cancel a drag on the canvas.
  const leaveField = (): void => panel.querySelector<HTMLElement>(':focus')?.blur();
  return (
    <div class="card workbench" hidden={isHidden}>
      <div class="workbench-canvas" onPointerDownCapture={leaveField}>
        {model?.kind === 'shown' ? (
          <Picture model={model} session={session} />
        ) : (
          <div ref={hold(canvas)} class="workbench-holder" />
        )}
        {model && drawing && <Tools drawing={drawing} />}
      </div>
      <Findings session={session} />
      {model?.kind !== 'shown' && <aside ref={hold(panel)} class="workbench-holder" aria-label="Settings" />}
    </div>
  );
}

function Tools({ drawing }: { drawing: Drawing }) {
  const { commands, diagrams, isEmpty } = drawing;
  return (
    <>
      {isEmpty && (
        <p class="workbench-hint muted">
          Drag a start event, the thin circle, from the left onto the canvas.
          <br />
          The buttons beside a selected shape add the next one.
        </p>
      )}
      <div class="diagram-tools row">
        <UndoButtons commands={commands} />
        <IconButton name="plus" label="Zoom in" onClick={() => drawing.zoom(1)} />
        <IconButton name="minus" label="Zoom out" onClick={() => drawing.zoom(-1)} />
        <IconButton name="fit" label="Show the whole diagram" onClick={() => drawing.fit()} />
        {diagrams.length > 1 && (
          <Select
            label="Diagram"
            options={diagrams}
            onChange={(index) => void drawing.openDiagram(Number(index))}
          />
        )}
      </div>
    </>
  );
}

function Picture({ model: { xml, picture }, session }: { model: ShownModel; session: Session }) {
  if (xml === null && picture === null)
    return <Empty icon="process">This model cannot be drawn as it is.</Empty>;
  const byElement = [...Map.groupBy(session.findings, ({ elementId }) => elementId ?? '')];
  return (
    <Diagram
      diagram={{ name: null, xml, picture, isLaidOut: picture !== null, elements: [], ends: [] }}
      marks={[
        ...byElement.map(([id]) => [id, 'failed'] as const),
        [session.wanted?.elementId ?? '', 'selected'],
      ]}
      badges={byElement.map(([elementId, { length }]) => ({
        elementId,
        kind: 'failed',
        text: String(length),
        count: length,
      }))}
      onSelect={() => {}}
    />
  );
}
