/** These dialogs retry, move, migrate or cancel an instance. */
import { useState } from 'preact/hooks';
import { path, post } from '../../api/client.ts';
import { namesOf, NO_MOVE_TARGETS, useDiagram } from '../../api/models.ts';
import {
  BLOCKED,
  SUSPENDED,
  type InstanceDetail,
  type ProcessDiagram,
  type RetryResult,
} from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { Action, DialogButton } from '../../components/action.tsx';
import { Select } from '../../components/fields.tsx';
import { formatCount, plural } from '../../components/format.ts';
import { Diagram } from '../../diagram/diagram.tsx';
import { useVersions, versionOption } from '../versions.ts';
import { CancelChoice, cancelEffect, cancelFields } from './cancel-choice.tsx';
import { ownTokens } from './decoration.ts';
import { moveBetweenShapes } from './move-between-shapes.ts';
import { PauseOrResume } from './pause.tsx';
import { PreviewedCommand } from './preview.tsx';

interface RepairProps {
  instance: InstanceDetail;
  diagram: ProcessDiagram | undefined;
  /** The element that was last clicked on the diagram. */
  selected: string | null;
}

export function Repairs(props: RepairProps) {
  const { id, status, failure, endedAt } = props.instance;
  const [canOperate, canWrite] = [useCan('operate') && failure?.code !== BLOCKED, useCan('instances:write')];
  const nameOf = namesOf(props.diagram);
  if (endedAt !== null) return null;
  return (
    <>
      {canWrite && (
        <DialogButton label="Cancel instance" title="Cancel this instance">
          {(close) => <Cancel {...props} onClose={close} />}
        </DialogButton>
      )}
      {canOperate && (
        <>
          <PauseOrResume instance={props.instance} nameOf={nameOf} />
          <DialogButton label="Migrate" title="Migrate to another version">
            {(close) => <Migrate {...props} onClose={close} />}
          </DialogButton>
          <DialogButton label="Move token" title="Move a token">
            {(close) => <Move {...props} onClose={close} />}
          </DialogButton>
        </>
      )}
      {canOperate && status === 'failed' && failure?.code !== SUSPENDED && (
        <DialogButton label="Retry" title="Retry the failed elements" look="primary">
          {(close) => (
            <PreviewedCommand
              url={path`/admin/instances/${id}/retry`}
              body={{}}
              submit="Retry"
              nameOf={nameOf}
              onClose={close}
            />
          )}
        </DialogButton>
      )}
      {canOperate && status === 'running' && <RetryStuck {...props.instance} />}
    </>
  );
}

function Cancel({ instance, diagram, onClose }: RepairProps & { onClose: () => void }) {
  // A second cancellation changes nothing, and a blocked instance refuses one.
  const mustAbandon = instance.isCancelling === true || instance.failure?.code === BLOCKED;
  const [isChosen, choose] = useState(false);
  const abandons = mustAbandon || isChosen;
  return (
    <PreviewedCommand
      url={path`/sutra/instances/${instance.id}/cancel`}
      body={cancelFields(abandons)}
      submit={abandons ? 'Abandon instance' : 'Cancel instance'}
      isDanger
      nameOf={namesOf(diagram)}
      onClose={onClose}
    >
      {!mustAbandon && <CancelChoice abandons={abandons} onChange={choose} />}
      <p>{cancelEffect('The instance', abandons)}</p>
    </PreviewedCommand>
  );
}

function RetryStuck({ id, openTasks, deliveries }: InstanceDetail) {
  if ([...openTasks, ...deliveries].every(({ state }) => state === 'open')) return null;
  const retry = async (): Promise<string> => {
    const { retriedCount, leftCount } = await post<RetryResult>(path`/admin/instances/${id}/retry`);
    const left = leftCount === 0 ? '' : ` ${plural(leftCount, 'incident')} left.`;
    return `Retried ${formatCount(retriedCount)} of its tasks and deliveries.${left}`;
  };
  return (
    <Action
      label="Retry instance"
      title="Retry what is out of attempts"
      look="primary"
      submit="Retry"
      run={retry}
    >
      <p>
        Its tasks and deliveries that are out of attempts get new ones. A task whose outcome is unknown is
        left for you to decide.
      </p>
    </Action>
  );
}

function Move({ instance, diagram, selected, onClose }: RepairProps & { onClose: () => void }) {
  const nameOf = namesOf(diagram);
  const [tokens] = useState(() => ownTokens(instance));
  const [picked, setToken] = useState(
    tokens.find(({ elementId }) => elementId === selected) ??
      tokens.find(({ state }) => state === 'failed') ??
      tokens[0],
  );
  const [chosen, choose] = useState(picked?.elementId === selected ? null : selected);
  const { token, targetId } = moveBetweenShapes(diagram, instance, picked, chosen);
  const parentId = diagram?.elements.find(({ id }) => id === token?.elementId)?.parentId;
  const targets =
    diagram?.elements.filter((each) => each.parentId === parentId && !NO_MOVE_TARGETS.has(each.kind)) ?? [];
  const to = targets.find(({ id }) => id === targetId)?.id ?? '';
  const body =
    token && to
      ? { moves: [{ from: token.elementId, tokenId: token.id, to }] }
      : 'Click the target on the diagram, or choose it from the list.';
  return (
    <PreviewedCommand
      url={path`/admin/instances/${instance.id}/move`}
      body={body}
      submit="Move"
      nameOf={nameOf}
      onClose={onClose}
    >
      {diagram && (
        <Diagram
          diagram={diagram}
          marks={[
            [token?.elementId ?? '', 'active'],
            [to, 'selected'],
          ]}
          badges={[]}
          onSelect={choose}
        />
      )}
      <div class="columns">
        <Select
          label="From"
          value={String(token?.id)}
          options={tokens.map(({ id, elementId }) => [String(id), `${nameOf(elementId)} (token ${id})`])}
          onChange={(value) => setToken(tokens.find(({ id }) => String(id) === value))}
        />
        <Select
          label="To"
          value={to}
          options={[['', 'Choose an element'], ...targets.map(({ id }) => [id, nameOf(id)] as const)]}
          onChange={choose}
        />
      </div>
    </PreviewedCommand>
  );
}

function Migrate({ instance, diagram, onClose }: RepairProps & { onClose: () => void }) {
  const versions = useVersions(instance);
  const targets =
    versions?.filter(({ id, state }) => id !== instance.deploymentId && state !== 'retired') ?? [];
  const [chosen, choose] = useState<string>();
  const [mapping, setMapping] = useState<Readonly<Record<string, string>>>({});
  const deploymentId = chosen ?? targets[0]?.id;
  const target = useDiagram(deploymentId, instance.processId).data;
  const usedIds = new Set([...instance.tokens, ...instance.waits].map(({ elementId }) => elementId));
  const missing =
    diagram?.elements.filter(
      ({ id }) => usedIds.has(id) && target?.elements.every((each) => each.id !== id),
    ) ?? [];
  const elements = Object.fromEntries(
    Object.entries(mapping).filter(([from, to]) => to !== '' && missing.some(({ id }) => id === from)),
  );
  const lack =
    versions === undefined
      ? 'Loading the versions.'
      : 'This module has no other version that is active or draining.';
  return (
    <PreviewedCommand
      url={path`/admin/instances/${instance.id}/migrate`}
      body={deploymentId === undefined ? lack : { deploymentId, elements }}
      submit="Migrate"
      nameOf={namesOf(target)}
      onClose={onClose}
    >
      {targets.length > 0 && (
        <Select
          label="To version"
          value={deploymentId}
          options={targets.map(versionOption)}
          onChange={choose}
        />
      )}
      {missing.map(({ id, name, kind }) => (
        <Select
          key={id}
          label={`${name || id} becomes`}
          value={mapping[id] ?? ''}
          options={[
            ['', 'No element'],
            ...(target?.elements
              .filter((each) => each.kind === kind)
              .map((each) => [each.id, each.name || each.id] as const) ?? []),
          ]}
          onChange={(to) => setMapping({ ...mapping, [id]: to })}
        />
      ))}
    </PreviewedCommand>
  );
}
