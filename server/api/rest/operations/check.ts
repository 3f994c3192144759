/** Tries an operation's command on some of its instances in dry turns, and sums up why they would be refused. */
import { EngineError } from '../../../../base/engine-error.ts';
import { getOrAdd } from '../../../../base/get-or-add.ts';
import type { RefusalReason } from '../../../../engine/core/state/effect.ts';
import { refusalKind } from '../../../../engine/scheduler/refusal.ts';
import type { Services } from '../../services.ts';
import type { OperationRequest } from './request.ts';

/** An answer lists this many reasons at most, the most frequent first. */
const MAX_REASONS = 20;

interface Obstacle {
  /** A note of a migration has no code. */
  readonly code?: string | null;
  readonly elementId: string | null;
  readonly message: string;
}

/** The message is that of the first instance, which is named. */
type Reason = Obstacle & { readonly instanceId: string; count: number };

interface Outcome {
  readonly instanceId: string;
  readonly isRefused: boolean;
  readonly obstacles: readonly Obstacle[];
  readonly notes?: readonly Obstacle[];
  readonly effects?: readonly Obstacle[];
}

export interface Check {
  readonly checked: number;
  readonly refused: number;
  readonly reasons: readonly Reason[];
  readonly warnings: readonly Reason[];
  readonly notes?: readonly Reason[];
  readonly effects?: readonly Reason[];
}

export async function checkInstances(
  services: Services,
  request: OperationRequest,
  ids: readonly string[],
  hasTime: () => boolean,
): Promise<Check> {
  const outcomes: Outcome[] = [];
  for (let from = 0; from < ids.length && hasTime(); from += request.concurrency) {
    const tries = ids.slice(from, from + request.concurrency).map((id) => tryOn(services, request, id));
    outcomes.push(...(await Promise.all(tries)).filter((outcome) => outcome !== null));
  }
  const refused = outcomes.filter(({ isRefused }) => isRefused);
  const notes = grouped(outcomes.map((outcome) => ({ ...outcome, obstacles: outcome.notes ?? [] })));
  return {
    checked: outcomes.length,
    refused: refused.length,
    reasons: grouped(refused),
    ...(request.action === 'rerun' && {
      effects: grouped(
        outcomes.map((each) => ({ ...each, obstacles: each.effects ?? [] })),
        Infinity,
      ),
    }),
    warnings: grouped(outcomes.filter(({ isRefused }) => !isRefused)),
    ...(notes.length > 0 && { notes }),
  };
}

/** Returns null if the instance or the engine is too busy, which says nothing about the instance. */
async function tryOn(
  { instances, reruns }: Services,
  { command }: OperationRequest,
  instanceId: string,
): Promise<Outcome | null> {
  try {
    if (command.kind === 'rerun') {
      const { warnings = [], effects = [] } = await reruns.preview(instanceId, command);
      return {
        instanceId,
        isRefused: false,
        obstacles: warnings.map(uncoded),
        effects: effects.map(({ message }) => uncoded(message)),
      };
    }
    const { failure, warnings = [], notes = [] } = await instances.preview(instanceId, command);
    const all = warnings.map(uncoded);
    return { instanceId, isRefused: false, obstacles: failure === null ? all : [failure, ...all], notes };
  } catch (error) {
    if (!(error instanceof EngineError) || refusalKind(error) === 'outage') throw error;
    const { code, message, attributes } = error;
    if (code === 'SUTRA.INTAKE.INSTANCE_BUSY' || refusalKind(error) === 'pressed') return null;
    const reasons = (attributes['reasons'] as readonly RefusalReason[] | undefined) ?? [
      { elementId: null, tokenId: null, message },
    ];
    const obstacles = reasons.map((reason) => ({
      code: reason.code ?? code,
      elementId: reason.elementId,
      message: reason.message,
    }));
    return { instanceId, isRefused: true, obstacles };
  }
}

function uncoded(message: string): Obstacle {
  return { code: null, elementId: null, message };
}

/** The messages of refusals name tokens and instances, so those are grouped by code and element. A warning has neither. */
function groupOf({ code, elementId, message }: Obstacle): string {
  return code === undefined || (code === null && elementId === null)
    ? message
    : JSON.stringify([code, elementId]);
}

/** An instance counts once in each group. */
function grouped(outcomes: readonly Outcome[], maxCount = MAX_REASONS): readonly Reason[] {
  const groups = new Map<string, Reason>();
  for (const { instanceId, obstacles } of outcomes) {
    const own = obstacles.map((obstacle) =>
      getOrAdd(groups, groupOf(obstacle), () => ({
        instanceId,
        count: 0,
        ...obstacle,
      })),
    );
    for (const group of new Set(own)) group.count += 1;
  }
  return [...groups.values()].sort((one, other) => other.count - one.count).slice(0, maxCount);
}
