/** Packages of several flows, which run on the core. */
import assert from 'node:assert/strict';
import { compilePackage } from '../../../../../definitions/package/package.ts';
import { DEPLOYMENT_ID, directory, inbound, Instance, START_MS } from '../../../../engine/core/instance.ts';

/** @param flows the data of each flow by its id. A key with a dot is the path of another file. */
export function filesOf(flows) {
  const all = {
    'package.yaml': { labels: { tenant: 't', module: 'm', version: '1' } },
    'channels.yaml': {
      channels: [
        { name: 'work', transport: 'pull' },
        { name: 'in', transport: 'http' },
      ],
    },
    ...flows,
  };
  return Object.entries(all).map(([name, data]) => ({
    path: name.includes('.') ? name : `flows/${name}.yaml`,
    content: new TextEncoder().encode(typeof data === 'string' ? data : JSON.stringify(data, null, 1)),
  }));
}

export function errorsOf(flows) {
  const { findings } = compilePackage(filesOf(flows));
  return findings.flatMap(({ severity, message }) => (severity === 'error' ? message : [])).join('\n');
}

/** A call that sends the value of `of`, and stores its result under its id. */
export const call = (id, of = '=0') => ({ call: 'work', id, input: { of }, output: id });
export const undoable = (id, of = `=${id}.id`) => ({
  ...call(id),
  compensate: [{ call: 'work', id: `un${id}`, input: { of } }],
});

/** Undoes the steps after an error, or when the timer `late` fires. */
export const saga = (...steps) => ({
  id: 'saga',
  try: steps,
  'on-error': { steps: [{ compensate: 'all' }] },
  'on-timeout': { id: 'late', after: 'P1D', steps: [{ compensate: 'all', id: 'undo-late' }] },
});

/** Runs the flow `main`, whose calls workers take at once. */
export class Run extends Instance {
  /** @param others further packages by the ids of their deployments */
  constructor(flows, others = {}, options = {}) {
    const packages = Object.entries({ [DEPLOYMENT_ID]: flows, ...others }).map(([id, each]) => {
      const { model, findings } = compilePackage(filesOf(each));
      assert.ok(model, JSON.stringify(findings));
      return [id, [...model.processes.values()]];
    });
    const calls = directory(Object.fromEntries(packages));
    const requestOf = () => ({ busyUntilMs: START_MS + 30_000, isInDoubt: false });
    super(calls.get(DEPLOYMENT_ID, 'main'), { calls, requestOf, ...options });
    this.calls = calls;
    this.another = () => new Instance(this.process, { calls, requestOf, ...options });
  }

  /** Gives each call the result `{ id }`, with its own id in capitals. The call may have been interrupted. */
  finishCalls(...ids) {
    for (const id of ids) {
      const late = this.snapshot.interruptedCalls?.find(
        (each) => each.elementId === id && each.state === 'awaited',
      );
      const { channel, idempotencyKey: key } = late ?? this.wait('call', id);
      this.mustAdvance({
        kind: 'message',
        channel,
        key,
        aliases: [],
        message: inbound({ id: id.toUpperCase() }),
      });
    }
    return this;
  }

  /** Answers all calls until the instance has completed. Returns its undo calls, each with its value. */
  undone() {
    while (this.status === 'running')
      this.finishCalls(this.allWaits.find(({ kind }) => kind === 'call').elementId);
    assert.equal(this.status, 'completed', this.snapshot.failure?.message);
    return this.sends.flatMap(({ elementId, body }) =>
      elementId.startsWith('un') ? `${elementId} ${body.of}` : [],
    );
  }
}
