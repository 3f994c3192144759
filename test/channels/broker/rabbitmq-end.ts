/**
 * The machine's RabbitMQ, behind a proxy of the test's own, because a RabbitMQ takes minutes to start on a busy machine.
 * The proxy takes TLS, and an outage is the proxy going away. Queues and exchanges have names of this run, and are deleted.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import * as tls from 'node:tls';
import { rabbitMqPeer } from '../../support/broker-peers.ts';
import { freePort } from '../../support/engine-process.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { TLS } from '../../support/own-brokers.ts';
import type { FarEnd } from './far-ends.ts';

const [HOST, PORT] = ['127.0.0.1', 5672];
const prefix = `sutra-test-${randomBytes(6).toString('hex')}-`;
const names = new Set<string>();

export function named(place: string): string {
  const name = place.startsWith(prefix) ? place : prefix + place;
  names.add(name).add(`${name}.replies`);
  return name;
}

/** Empty: no RabbitMQ runs here. */
export async function rabbitMqEnds(): Promise<FarEnd[]> {
  const probe = connect(PORT, HOST);
  const isThere = await once(probe, 'connect').then(
    () => true,
    () => false,
  );
  probe.destroy();
  if (!isThere) return [];
  const sockets = new Set<Socket>();
  const forward = (near: Socket) => {
    const far = connect(PORT, HOST);
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      sockets.add(from.setNoDelay().on('error', () => to.destroy()));
      from.pipe(to);
    }
  };
  const servers = [createServer(forward), tls.createServer({ ...TLS, requestCert: true }, forward)];
  const ports = [];
  const halt = async () => {
    const closed = servers.map((server) => new Promise((resolve) => server.close(resolve)));
    for (const socket of sockets) socket.destroy();
    await Promise.all(closed);
  };
  const direct = () => rabbitMqPeer(`amqp://${HOST}:${PORT}`, null);
  const auth = { kind: 'basic', name: 'guest', reference: 'env:GUEST' };
  const end: FarEnd = {
    name: 'rabbitmq',
    channel: (place, direction) => ({
      transport: 'rabbitmq',
      direction,
      bind: `amqp://${HOST}:${ports[0]}`,
      auth,
      queue: named(place),
    }),
    allowed: () => HOST,
    secureBind: () => `amqps://${HOST}:${ports[1]}`,
    connect: async () => {
      const peer = await direct();
      recordEvidence('rabbitmq');
      return {
        ...peer,
        listen: (place, receive) => peer.listen(named(place), receive),
        publish: (place, message, exchange?: string) => {
          const replyTo = message.headers?.['reply-to'];
          const headers = { ...message.headers, 'reply-to': replyTo && named(replyTo) };
          return peer.publish(exchange ? place : named(place), { ...message, headers }, exchange);
        },
      };
    },
    start: async () => {
      for (const [index, server] of servers.entries())
        await once(server.listen((ports[index] ??= await freePort()), HOST), 'listening');
    },
    halt,
    remove: async () => {
      await halt();
      const { channel, close } = await direct();
      for (const name of names) await Promise.all([channel.deleteQueue(name), channel.deleteExchange(name)]);
      await close();
    },
  };
  return [end];
}
