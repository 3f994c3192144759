/** The faults of `fault-proxy-faults.ts` for a worker's stream. They strike single frames, by the call that each one makes. */
import { WebSocket, WebSocketServer } from 'ws';
import { DELAY_MS, resetSocket, type FaultName } from './fault-proxy-faults.ts';

/** The calls that were sent together with a struck one are still counted. */
const CUT_AFTER_MS = 30;
const HTML = '<!DOCTYPE html><html><body>Try again later</body></html>';

const dropBefore = (call) => call.cut();
const dropAfter = (call) => call.forward(call.cut);
const swallowBefore = (call) => call.cutAtEnd();
const swallowAfter = (call) => call.forward(call.cutAtEnd);
/** A text frame that announces 200 bytes and has one. */
const truncate = (call) => call.forward(() => call.endWith([0x81, 126, 0, 200, 0x7b]));
/** The engine sees every second call. */
const instead = (answer) => (call) =>
  call.number % 2 === 0 ? call.forward(() => answer(call)) : answer(call);

const faults: Record<FaultName, (call) => void> = {
  'drop-before': dropBefore,
  'drop-after': dropAfter,
  'delay-before': (call) => setTimeout(() => call.forward(call.send), DELAY_MS),
  'delay-after': (call) => call.forward((reply) => setTimeout(() => call.send(reply), DELAY_MS)),
  'half-open-before': swallowBefore,
  'half-open-after': swallowAfter,
  deaf: swallowBefore,
  'silent-before': () => {},
  'silent-after': (call) => call.forward(() => {}),
  'reset-after-headers': dropAfter,
  'truncated-length': truncate,
  'truncated-chunks': (call) => call.forward((reply) => call.send(reply.slice(0, reply.length / 2))),
  'slow-headers': swallowAfter,
  'slow-body': swallowAfter,
  'html-500': instead((call) => call.reply({ status: 500 }, HTML)),
  'empty-502': instead((call) => call.reply({ status: 502 }, '')),
  'unauthorized-401': (call) => call.reply({ status: 401 }, '{"message":"token expired"}'),
  'busy-429': (call) => call.reply({ status: 429 }, 'slow down'),
  'busy-429-retry-after': (call) => call.reply({ status: 429, retryAfter: '1' }, 'slow down'),
  garbage: instead((call) => call.endWith([0x15, 0x03, 0x01, 0x00, 0xff, 0xfe])),
  'null-200': instead((call) => call.reply({ status: 200 }, 'null')),
  'array-200': instead((call) => call.reply({ status: 200 }, '[]')),
  'html-200': instead((call) => call.send(HTML)),
  refused: dropBefore,
};

const server = new WebSocketServer({ noServer: true, clientTracking: false });
const atEnd = (end, act) => (end.aborted ? act() : end.addEventListener('abort', act, { once: true }));
const headOf = (frame) => JSON.parse(frame.split('\n', 1)[0]);

/** @param judge gets the kind of a call. It returns `{ fault, number, end }`, or `{ answered }` for a call that passes. */
export function relayStream(request, head, target: URL, judge): void {
  const { socket } = request;
  const engine = new WebSocket(new URL(request.url, target.href.replace('http', 'ws')));
  engine.on('error', () => {}).on('close', () => socket.destroy());
  socket.once('close', () => engine.terminate());
  engine.once('open', () =>
    server.handleUpgrade(request, socket, head, (worker) => relay(worker, engine, socket, judge)),
  );
}

function relay(worker, engine, socket, judge): void {
  const awaited = new Map();
  const passing = new Set<() => void>();
  const send = (frame) => worker.send(frame);
  const cut = () => setTimeout(() => socket.destroyed || resetSocket(socket), CUT_AFTER_MS);
  const endWith = (bytes) =>
    setTimeout(() => socket.writable && socket.end(Buffer.from(bytes)), CUT_AFTER_MS);
  socket.once('close', () => passing.forEach((answered) => answered()));
  worker.on('error', () => {});
  const strike = ({ fault, number, end }, id, forward) => {
    const reply = (fields, body) => send(`${JSON.stringify({ type: 'reply', id, ...fields })}\n${body}`);
    return faults[fault]({ number, forward, send, reply, cut, endWith, cutAtEnd: () => atEnd(end, cut) });
  };
  /** Each push to a standing fetch counts as a fetch. One that is struck ends the fetch, as a struck answer does. */
  const push = (id, frame) => {
    const verdict = judge('fetch');
    if (verdict.fault === undefined) {
      verdict.answered();
      return send(frame);
    }
    endFetch();
    return strike(verdict, id, (onAnswer) => onAnswer(frame));
  };
  const endFetch = () => engine.send('{"type":"end-fetch"}');
  engine.on('message', (data) => {
    const { type, id } = headOf(String(data));
    const { onAnswer = send, isStruck = false } = awaited.get(id) ?? {};
    if (type === 'tasks' && !isStruck) return push(id, String(data));
    if (type === 'tasks') endFetch();
    awaited.delete(id);
    return onAnswer(String(data));
  });
  worker.on('message', (data) => {
    const frame = String(data);
    const { type, id, call = type } = headOf(frame);
    if (id === undefined) return engine.send(frame);
    const verdict = judge(call);
    const { fault, end, answered } = verdict;
    const forward = (onAnswer) => {
      awaited.set(id, { onAnswer, isStruck: fault !== undefined });
      engine.send(frame);
      if (fault !== undefined && !fault.startsWith('delay')) atEnd(end, () => awaited.has(id) && cut());
      if (fault?.startsWith('delay') && type === 'fetch') atEnd(end, endFetch);
    };
    if (fault !== undefined) return strike(verdict, id, forward);
    passing.add(answered);
    return forward((reply) => {
      passing.delete(answered);
      answered();
      send(reply);
    });
  });
}
