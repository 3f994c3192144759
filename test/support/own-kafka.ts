/**
 * librdkafka's mock cluster, which `kcat` runs, with one broker. It gives each topic 4 partitions. The mock cannot restart
 * and has no TLS, SASL or size limit, so a proxy in front of it adds those, after Kafka's protocol guide.
 */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { freePort } from './engine-process.ts';
import { recordEvidence } from './evidence.ts';
import { LOGIN, TLS } from './own-brokers.ts';

export const hasKcat = spawnSync('kcat', ['-V']).status === 0;

const API = {
  produce: 0,
  metadata: 3,
  findCoordinator: 10,
  syncGroup: 14,
  handshake: 17,
  versions: 18,
  authenticate: 36,
};
const MAX_MESSAGE_BYTES = 2 ** 20;
/** Unlike Kafka, the mock refuses a member that asks for its assignment after the leader has sent it. So the leader goes last. */
const LEADER_DELAY_MS = 500;

const int16 = (...values: number[]) => Buffer.from(Int16Array.from(values).buffer).swap16();
const int32 = (...values: number[]) => Buffer.from(Int32Array.from(values).buffer).swap32();
const string = (text: string) => Buffer.concat([int16(text.length), Buffer.from(text)]);
const frame = (...parts: Buffer[]) => Buffer.concat([int32(Buffer.concat(parts).length), ...parts]);

function onFrames(socket: Socket, handle: (content: Buffer) => void): void {
  let rest = Buffer.alloc(0);
  socket.on('data', (chunk) => {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE(0)) {
      handle(rest.subarray(4, 4 + rest.readInt32BE(0)));
      rest = rest.subarray(4 + rest.readInt32BE(0));
    }
  });
}

/** Counts the assignments in a SyncGroup request of version 3 or earlier. Only the leader's has any. */
function assignmentCount(body: Buffer, version: number): number {
  const afterString = (at: number) => at + 2 + Math.max(0, body.readInt16BE(at));
  const afterMember = afterString(afterString(0) + 4);
  return body.readInt32BE(version === 3 ? afterString(afterMember) : afterMember);
}

export class OwnKafka {
  #mock: ChildProcess | undefined;
  #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  /** Of the mock itself, which needs no login. */
  mockPort = 0;
  port = 0;
  tlsPort = 0;
  /** The host that the cluster announces for its broker. */
  announced = '127.0.0.1';

  async start(): Promise<void> {
    if (this.#mock === undefined) await this.#startMock();
    const secure = { ...TLS, requestCert: true };
    this.#servers = [
      createServer((client) => this.#serve(client, this.port, false)).listen(this.port, '127.0.0.1'),
      createTlsServer(secure, (client) => this.#serve(client, this.tlsPort, true)).listen(
        this.tlsPort,
        '127.0.0.1',
      ),
    ];
    await Promise.all(this.#servers.map((server) => once(server, 'listening')));
    recordEvidence('kafka');
  }

  /** Cuts every connection and takes no new one. The records and groups stay. */
  halt(): Promise<void> {
    for (const server of this.#servers.splice(0)) server.close();
    for (const socket of this.#sockets) socket.destroy();
    return Promise.resolve();
  }

  async remove(): Promise<void> {
    await this.halt();
    if (this.#mock?.kill('SIGKILL')) await once(this.#mock, 'exit');
  }

  /** It is a producer that waits for its input, so it ends with this process. */
  async #startMock(): Promise<void> {
    [this.port, this.tlsPort] = [await freePort(), await freePort()];
    const args = ['-P', '-t', 'idle', '-b', `127.0.0.1:${this.port}`, '-X', 'test.mock.num.brokers=1'];
    const mock = (this.#mock = spawn('kcat', args, { stdio: ['pipe', 'ignore', 'pipe'] }));
    let log = '';
    this.mockPort = await new Promise((resolve, reject) => {
      mock.once('error', reject).once('exit', () => reject(new Error(`kcat ended: ${log}`)));
      mock.stderr.on('data', (chunk) => {
        const [, port] = /replaced with 127\.0\.0\.1:(\d+)\s/.exec((log += chunk)) ?? [];
        if (port) resolve(Number(port));
      });
    });
  }

  #serve(client: Socket, port: number, isSignedIn: boolean): void {
    const mock = connect(this.mockPort, '127.0.0.1');
    for (const [one, other] of [
      [client, mock],
      [mock, client],
    ]) {
      this.#sockets.add(one.setNoDelay());
      one.on('error', () => {}).on('close', () => this.#sockets.delete(one) && other.destroy());
    }
    const asked = new Map<number, number>();
    onFrames(client, (request) => {
      const [api, version, id] = [request.readInt16BE(0), request.readInt16BE(2), request.readInt32BE(4)];
      const body = request.subarray(10 + Math.max(0, request.readInt16BE(8)));
      const answer = (...parts: Buffer[]) => void client.write(frame(int32(id), ...parts));
      if (api === API.handshake)
        return answer(int16(body.equals(string('PLAIN')) ? 0 : 33), int32(1), string('PLAIN'));
      if (api === API.authenticate) {
        isSignedIn = body.subarray(4).toString() === `\0${LOGIN.user}\0${LOGIN.password}`;
        const refusal = [int16(58), string('Authentication failed: Invalid username or password')];
        return answer(...(isSignedIn ? [int16(0, -1)] : refusal), int32(0));
      }
      if (!isSignedIn && api !== API.versions) return void client.destroy();
      if (api === API.produce && request.length > MAX_MESSAGE_BYTES) {
        // Version 7: one topic with one partition, the error MESSAGE_TOO_LARGE, three offsets and times, no throttling.
        const topic = body.subarray(12, 14 + body.readInt16BE(12));
        return answer(int32(1), topic, int32(1, 0), int16(10), Buffer.alloc(24, 0xff), int32(0));
      }
      if (api !== API.versions || version <= 2) asked.set(id, api);
      const forward = () => mock.write(frame(request));
      if (api === API.syncGroup && assignmentCount(body, version) > 1)
        setTimeout(forward, LEADER_DELAY_MS).unref();
      else forward();
    });
    onFrames(mock, (response) => {
      const api = asked.get(response.readInt32BE(0));
      asked.delete(response.readInt32BE(0));
      client.write(frame(...this.#changed(api, response, port)));
    });
  }

  #changed(api: number | undefined, response: Buffer, port: number): Buffer[] {
    if (api === API.versions) {
      const sasl = int16(API.handshake, 0, 1, API.authenticate, 0, 0);
      return [response.subarray(0, 6), int32(response.readInt32BE(6) + 2), sasl, response.subarray(10)];
    }
    const address = Buffer.concat([string('127.0.0.1'), int32(this.mockPort)]);
    const at = api === API.metadata || api === API.findCoordinator ? response.indexOf(address) : -1;
    if (at === -1) return [response];
    return [
      response.subarray(0, at),
      string(this.announced),
      int32(port),
      response.subarray(at + address.length),
    ];
  }
}
