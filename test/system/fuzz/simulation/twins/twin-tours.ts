/** Few random stories fit into a short run. These fixed ones have each event of a twin where it matters. */
import { OUTCOME_UNKNOWN } from '../outcomes/guards.ts';
import { portableRetry } from '../plan.ts';
import type { Script } from '../simulate.ts';
import { inTime, saga, step, undoable } from '../tours.ts';

const portable = (id: string, more = {}, attempts = 3) =>
  step(id, [], { options: { retry: portableRetry(attempts) }, ...more });
const parallel = (...branches) => step('parallel1', branches);
const twin = (kind: string, notation: string, steps, events: string, more = {}): Script => ({
  plan: { notation, isWide: true, twin: kind, steps, jobs: [], ...more },
  events: events.split(/;\s+/),
});
const byHttp = (notation: string, steps, events: string) =>
  twin('transport', notation, steps, events, { isPortable: true });
const ONCE = { attempts: 3, options: { retry: portableRetry(3), effect: 'once' } };
const fallback = (id: string, primary, otherId: string, more) =>
  step(id, [[primary], [portable(otherId)]], more);
const refunded = { undoes: true, passesResult: true };

export const TWIN_TOURS = {
  'a pause holds after a neighbour with a paused service has been removed': twin(
    'tenant',
    'flow',
    [parallel([step('call1')], [step('call2')])],
    `other pause call1; list; fetch call1; other remove; pause call2; fetch call2; other admit; other fetch call2; other remove; list; resume call2;
    complete call1`,
  ),
  'a neighbour has the same messages, signals, user tasks, called flows, jobs and incidents': twin(
    'tenant',
    'flow',
    [
      parallel(
        [step('ask1', [[step('user1')]])],
        [step('signal1'), step('child1', [[step('call1')]])],
        [undoable('call2'), step('broken1')],
      ),
    ],
    `other send ask1; other signal signal1; other fetch job; other give-up job; list; send ask1; signal signal1; fetch call1; fetch call2;
    other finish user1; other work; other migrate; give-up call1; fetch job; list; other remove; list; repeat-message begin; repeat-message ask1;
    complete call2; other admit; migrate; other cancel`,
    { jobs: [{ id: 'job' }] },
  ),
  "a neighbour's API is down, and it loses its secret": twin(
    'tenant',
    'bpmn',
    [parallel([portable('call1', { hasCircuit: true })], [portable('call2')])],
    `other fail call1; other lose-secret; other fail call2; list; fail call2; pass 25; give-up call2; other remove; fail call1; other admit;
    pass 90; retry call2`,
    { isPortable: true },
  ),
  'a request in doubt is not sent after its key has expired, nor handled after a refusal': twin(
    'tenant',
    'flow',
    [
      parallel(
        [portable('call1', { hasShortKeys: true })],
        [portable('call2', { hasShortKeys: true })],
        [portable('call3', { attempts: 3 })],
      ),
    ],
    'doubt call1; fail call2; doubt call3; pass 90; give-up call3; retry call1',
    { isPortable: true },
  ),
  'locks survive three outages, but none that had ended': twin(
    'tenant',
    'flow',
    [
      parallel(
        [step('call1', [], { options: { 'lost-lock': 'spends' } })],
        [step('call2')],
        [step('call3', [], { options: { effect: 'once' } })],
        [step('call4')],
        [step('call5')],
      ),
    ],
    `fetch call5; pass 550; outage 30; fetch-briefly call4; pass 25; other fetch-briefly call1; fetch-briefly call1; fetch-briefly call2; fetch-briefly call3; extend call5;
    die call2; outage 30; fetch call2; complete call4; fetch call4; outage 700; complete call3; extend call1; outage 700; outage 700;
    fetch call2; complete call1; complete call5; pass 90`,
  ),
  'an answer and a last failure arrive while another branch has failed': byHttp(
    'flow',
    [
      saga(
        parallel(
          [portable('call1', refunded)],
          [portable('call2'), step('broken1')],
          [portable('call3', { attempts: 2 }, 2)],
        ),
      ),
    ],
    'fail call3; pass 25; complete call2; complete call1; fail call3; pass 25; repair',
  ),
  'a saga does not forget a charge that got a 5xx': byHttp(
    'flow',
    [saga(parallel([portable('call1', refunded)], [portable('call2', { isConnector: true })]))],
    'doubt call1; pass 25; fail call1; decline call2',
  ),
  'a 409 after a timeout is retried, and a refusal then reaches a person': byHttp(
    'flow',
    [parallel([portable('call1')], [portable('call2')], [portable('call3')])],
    'hang-up call1; give-up call3; throttle call2; pass 25; doubt call1; pass 25; give-up call1; pass 90; record call1',
  ),
  'a call with effect: once is repeated only if it had no effect': byHttp(
    'flow',
    [
      parallel(
        ...['call1', 'call2', 'call3'].map((id) => [portable(id, ONCE)]),
        [portable('call4')],
        [portable('call5', { ...ONCE, hasLimit: true })],
      ),
    ],
    'fail call1; doubt call2; pass 25; crash; record call2; retry call1; record call3; record call5',
  ),
  'a call that has timed out in doubt is repeated under its key, and a running one may finish': byHttp(
    'flow',
    [portable('call1', { hasTimeout: true }), portable('call2', { hasTimeout: true })],
    'doubt call1; fire; retry call1; work; pass 200; complete call2',
  ),
  'a fallback runs after a refusal, and after a doubt only if its handler names that': byHttp(
    'flow',
    [
      parallel(
        [fallback('guard1', portable('call1', { attempts: 2 }, 2), 'call2', { event: 'error' })],
        [fallback('guard3', portable('call3', { attempts: 2 }, 2), 'call4', { event: 'error' })],
        [fallback('guard5', portable('call5', ONCE), 'call6', { event: 'error', code: OUTCOME_UNKNOWN })],
      ),
    ],
    'give-up call1; doubt call3; hang-up call5; pass 25; give-up call3; record call3',
  ),
  'a deadline holds its fallback until the interrupted call is settled': byHttp(
    'bpmn',
    [step('each1', [[fallback('guard2', portable('call1'), 'call2', { event: 'timer' })]], { runs: 3 })],
    'pass 330; fail call1; complete call1; doubt call1; resolve call1; force call2',
  ),
  'the probes of a circuit spend no attempt': byHttp(
    'bpmn',
    [step('each1', [[portable('call1', { hasCircuit: true }, 2)]])],
    'fail call1; fail call1; pass 90; fail call1; pass 90; doubt call1; pass 330; fail call1; pass 330; work',
  ),
  'every success completes its call': byHttp(
    'bpmn',
    [portable('call1'), portable('call2'), portable('call3')],
    'work; work; work',
  ),
  'a missing secret spends no attempt': byHttp(
    'flow',
    [portable('call1', { attempts: 2, hasCircuit: true }, 2)],
    'fail call1; lose-secret; pass 90; pass 90; pass 90; find-secret',
  ),
  'a request in flight survives an outage': byHttp(
    'flow',
    [parallel([portable('call1')], [portable('call2', { hasCircuit: true })])],
    'outage 700; pass 25; complete call1; outage 700; complete call2',
  ),
};

/** `END` stands for the response to `call1`. A refusal of `call2` interrupts it, and a success of `call2` fails the instance. */
const SITUATIONS = [
  'END; pass 130; END; pass 130; END; record call1',
  'decline call2; END',
  'decline call2; pass 90; END',
  'END; decline call2',
  'doubt call1; pass 130; END; decline call2',
  'doubt call1; pass 130; decline call2; END',
  'fail call1; pass 130; complete call2; END; repair',
  'complete call2; END; pass 330',
  'complete call2; outage 700; END; cancel-undoing',
  'decline call2; outage 700; END',
  'cancel; END',
  'cancel-undoing; END',
];
const PAYMENTS = [
  { isConnector: true },
  { attempts: 2, hasCircuit: true },
  { attempts: 2, options: { retry: portableRetry(2), effect: 'once' } },
];

/** A payment with a refund gets each response in each situation, by HTTP and from a worker. */
export const TWIN_SITUATIONS = PAYMENTS.flatMap((settings) => {
  const payment = portable('call1', { ...refunded, ...settings }, 2);
  const steps = [
    inTime(saga(parallel([payment], [portable('call2', { isConnector: true }), step('broken1')]))),
  ];
  return SITUATIONS.flatMap((events) =>
    ['complete', 'fail', 'doubt', 'hang-up', 'give-up', settings.isConnector ? 'decline' : 'throttle'].map(
      (verb) => byHttp('flow', steps, events.replaceAll('END', `${verb} call1`)),
    ),
  );
});
