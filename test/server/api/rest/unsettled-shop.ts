/** A shop whose guarded calls can be left unsettled in each way that an operator meets. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { flowPackage } from '../../../features/perimeter/packages.ts';
import type { TestEngine } from '../../../support/engine.ts';
import { eventually } from '../../../support/eventually.ts';

const CHARGE = 'call: pay, id: charge, input: none';
const SIGN = '{ user-task: Sign, id: sign }';
const SECOND = '{ call: second, id: again, input: none }';
const FLOWS = {
  order: `steps: [{ ${CHARGE} }, ${SIGN}]`,
  saga: `steps: [{ ${CHARGE}, output: paid, compensate: [{ call: second, id: refund, input: { id: =paid.id } }] }, ${SIGN}]`,
  fallback: `steps: [{ try: [{ ${CHARGE} }], on-timeout: { after: PT1H, steps: [${SECOND}] } }]`,
  slow: `steps: [{ ${CHARGE}, timeout: PT1H }, ${SIGN}]`,
  accepted: `steps: [{ call: bank, id: wire, input: none, output: paid }, ${SIGN}]`,
};

export async function openShop(engine: TestEngine) {
  const bank = createServer(
    (request, response) => void request.resume().on('end', () => response.writeHead(202).end()),
  );
  await once(bank.listen(0, '127.0.0.1'), 'listening');
  const channels = [
    'name: pay, transport: pull, task: { effect: idempotent }',
    'name: second, transport: pull, task: { effect: idempotent }',
    `name: bank, transport: http, bind: 'http://127.0.0.1:${bank.address().port}/'`,
  ];
  await engine.deploy(flowPackage(channels, FLOWS));
  const start = async (flow) => (await engine.post(`/sutra/processes/${flow}/start`, {})).body.instanceId;
  const incidentsOf = async (id) => (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents;
  return {
    start,
    incidentsOf,
    incidentOf: (id) => eventually(async () => (await incidentsOf(id))[0], 'the incident'),
    /** Starts a flow, and locks the task of its charge. */
    charging: async (flow) => ({ id: await start(flow), task: await engine.fetchTask('pay') }),
    async fireTimer(id) {
      const timer = (await engine.instance(id)).waits.find(({ kind }) => kind === 'timer');
      await engine.post(`/sutra/instances/${id}/timers/${timer.id}/fire`, {});
    },
    /** Reports a failure that states no outcome. */
    fail: ({ id, lockToken }) =>
      engine.post(`/sutra/external-tasks/${id}/failure`, {
        workerId: 'worker-1',
        lockToken,
        errorMessage: 'cut',
      }),
    close: () => bank.close().closeAllConnections(),
  };
}
