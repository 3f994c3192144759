/**
 * Finds the first place at which a snapshot does not fit its compiled processes. A snapshot does not record the kinds of its
 * elements, so they are inferred from what waits there. Every turn runs this, so it builds no text for a snapshot that fits.
 */
import { isActivity, type FlowNode, type ProcessDefinition } from '../../../definitions/model/model.ts';
import { ANY_JOB_TYPE } from '../../../definitions/model/vendor-model.ts';
import { callTarget } from '../../core/calls/call-target.ts';
import { sourceOf } from '../../core/data/correlation.ts';
import type { ProcessOf } from '../../core/secrets/snapshot-marks.ts';
import { hasFrames } from '../../core/state/loop-facts.ts';
import type { CompensationRecord, Part, Scope, Snapshot, Token, Wait } from '../../core/state/snapshot.ts';

export interface Misfit {
  readonly deploymentId: string;
  readonly processId: string;
  /** Both are null if the deployment lacks the whole process. */
  readonly elementId: string | null;
  readonly file: string | null;
  /** The instance needs the element to be this, such as `a user task`. It is null if the element is missing. */
  readonly expected: string | null;
}

/** The process that runs in a scope. */
interface Site {
  readonly deploymentId: string;
  readonly process: ProcessDefinition;
  readonly scope: Scope;
}

type Contents = Pick<Part, 'scopes' | 'tokens' | 'waits' | 'compensations'>;

/** Returns what the node should be, or null if it fits. */
type Expectation = (node: FlowNode) => string | null;

const anyKind: Expectation = () => null;

/** Checks the snapshot and its loaded parts. */
export function misfitOf(snapshot: Snapshot, processOf: ProcessOf): Misfit | null {
  const sites = new Map<number | null | undefined, Site>();
  for (const contents of [snapshot, ...(snapshot.parts ?? [])]) {
    for (const scope of contents.scopes) {
      const outer = sites.get(scope.parentId);
      const { deploymentId, processId } =
        scope.called ??
        (outer ? { deploymentId: outer.deploymentId, processId: outer.process.id } : snapshot);
      const process = processOf(deploymentId, processId);
      if (process === null) return { deploymentId, processId, elementId: null, file: null, expected: null };
      sites.set(scope.id, { deploymentId, process, scope });
      const misfit = outer && check(outer, scope.elementId, (node) => expectedOfScope(scope, node));
      if (misfit) return misfit;
    }
    const misfit = misfitOfContents(contents, sites);
    if (misfit !== null) return misfit;
  }
  return null;
}

function misfitOfContents(
  { tokens, waits, compensations = [] }: Contents,
  sites: ReadonlyMap<number | null | undefined, Site>,
): Misfit | null {
  const tokensById = new Map<number | null, Token>();
  for (const token of tokens) {
    tokensById.set(token.id, token);
    const site = sites.get(token.scopeId);
    // A token outside the sequence flow, such as one that runs undo steps, may stand at its scope.
    if (site === undefined || token.elementId === site.process.id) continue;
    const misfit = check(site, token.elementId, (node) => expectedOfToken(token, node));
    if (misfit !== null) return misfit;
  }
  for (const wait of waits) {
    const token = tokensById.get(wait.tokenId);
    const site = sites.get(token?.scopeId ?? wait.scopeId);
    if (site === undefined) continue;
    const misfit = check(
      site,
      wait.elementId,
      (node) => expectedOfWait(wait, node, waits) ?? (token ? expectedOfRun(token, site.scope, node) : null),
    );
    if (misfit !== null) return misfit;
  }
  return misfitOfRecords(compensations, (record) => sites.get(record.scopeId));
}

/** The records inside that of a called flow belong to another process, and are checked when they are run. */
function misfitOfRecords(
  records: readonly CompensationRecord[],
  siteOf: (record: CompensationRecord) => Site | undefined,
): Misfit | null {
  for (const record of records) {
    const site = siteOf(record);
    if (site === undefined || record.isChunk === true) continue;
    const misfit =
      check(site, record.elementId, anyKind) ??
      (record.handlerId === null ? null : check(site, record.handlerId, anyKind)) ??
      (record.called === undefined ? misfitOfRecords(record.records ?? [], () => site) : null);
    if (misfit !== null) return misfit;
  }
  return null;
}

function check({ deploymentId, process }: Site, elementId: string, expect: Expectation): Misfit | null {
  const node = process.nodes.get(elementId);
  const expected = node === undefined ? null : expect(node);
  if (node !== undefined && expected === null) return null;
  return { deploymentId, processId: process.id, elementId, file: process.place.file ?? null, expected };
}

function expectedOfScope({ kind }: Scope, node: FlowNode): string | null {
  if (kind === 'handler') return null;
  if (kind === 'called') return node.kind === 'callActivity' ? null : 'a call of a process';
  if (kind === 'frame')
    return isActivity(node) && hasFrames(node) ? null : 'an activity with a loop or with data of its own';
  return node.kind === 'subProcess' ? null : 'a sub-process';
}

function expectedOfToken({ state, arrivedByFlowId, loop }: Token, node: FlowNode): string | null {
  if (state === 'joining') {
    const isJoin = node.kind.endsWith('Gateway') && node.kind !== 'exclusiveGateway';
    const fits = isJoin && node.incoming.includes(arrivedByFlowId ?? '');
    return fits ? null : `a join that the sequence flow ${arrivedByFlowId ?? ''} leads to`;
  }
  if (loop === undefined) return null;
  const kind = loop.total === null ? 'standard' : 'multiInstance';
  if (isActivity(node) && node.loop?.kind === kind) return null;
  return kind === 'standard' ? 'a loop with a condition' : 'a loop over items';
}

/** An activity that has begun without a scope of its own cannot get one later. */
function expectedOfRun(token: Token, scope: Scope, node: FlowNode): string | null {
  if (token.elementId !== node.id || token.loop !== undefined || !isActivity(node)) return null;
  const isRun = scope.kind === 'frame' && scope.elementId === node.id;
  return isRun || !hasFrames(node) ? null : 'an activity without a loop and without data of its own';
}

function expectedOfWait(wait: Wait, node: FlowNode, waits: readonly Wait[]): string | null {
  const trigger = 'triggers' in node ? node.triggers[wait.trigger ?? 0]?.kind : undefined;
  switch (wait.kind) {
    case 'call': {
      if (answersOn(node, wait.channel)) return null;
      // The job of a listener waits beside its user task.
      const isOfListener = waits.some(
        ({ kind, tokenId }) => kind === 'user-task' && tokenId === wait.tokenId,
      );
      return isOfListener ? null : `a call of the channel ${wait.requestChannel}`;
    }
    case 'timer':
      return wait.purpose !== 'event' || trigger === 'timer' ? null : 'a timer';
    case 'idle-timer':
      return trigger === 'timer' ? null : 'a timer';
    case 'message': {
      const source = 'implementation' in node ? null : sourceOf(node, wait.trigger);
      const fits = source !== null && (source.computedName !== undefined || source.channel === wait.channel);
      return fits ? null : `a wait for a message on the channel ${wait.channel}`;
    }
    case 'hold':
      return null;
    case 'signal':
      return trigger === 'signal' ? null : 'a wait for a signal';
    case 'condition':
      return trigger === 'conditional' ? null : 'a wait for a condition';
    case 'user-task':
      return node.kind === 'userTask' ? null : 'a user task';
    case 'ad-hoc':
      return node.kind === 'subProcess' && node.variant.kind === 'adHoc' ? null : 'an ad hoc sub-process';
  }
}

function answersOn(node: FlowNode, channel: string): boolean {
  if (node.kind !== 'serviceTask' && node.kind !== 'businessRuleTask') return false;
  const called = callTarget(node)?.channel;
  return (
    called !== undefined && (called === ANY_JOB_TYPE || (node.responseSource?.channel ?? called) === channel)
  );
}
