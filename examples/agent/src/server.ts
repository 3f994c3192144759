/** The application's own server. The browser talks only to it, so the engine's credential stays here. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';
import { CallError, type ClientFor } from 'sutra-engine/worker';
import type { Types } from './generated/types.ts';

type Client = ClientFor<Types>;

const MAX_BODY_BYTES = 20_000;

export function createApp(client: Client): Server {
  return createServer((request, response) => {
    route(client, request, response).catch((error: unknown) => {
      if (response.headersSent) return void response.destroy();
      const isRefusal = error instanceof CallError && error.status !== null && error.status < 500;
      response.writeHead(isRefusal || error instanceof SyntaxError ? 400 : 503).end(String(error));
    });
  });
}

async function route(client: Client, request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  const { pathname, searchParams } = new URL(request.url ?? '', 'http://localhost');
  if (pathname === '/')
    return response
      .writeHead(200, { 'content-type': 'text/html; charset=utf-8' })
      .end(await readFile(new URL('page.html', import.meta.url)));
  // Here, whoever knows a chat's random id owns it. A real application checks its own session, and who may approve.
  const [, chatId, action] = /^\/chats\/([\w-]{36})\/(\w+)$/.exec(pathname) ?? [];
  if (chatId === undefined) return response.writeHead(404).end();
  if (request.method === 'GET' && action === 'events')
    return passOnEvents(client, chatId, searchParams.get('after') ?? '', response);
  const isJson = request.headers['content-type'] === 'application/json';
  if (request.method !== 'POST' || !isJson || !(Number(request.headers['content-length']) <= MAX_BODY_BYTES))
    return response.writeHead(400).end(`send JSON of at most ${MAX_BODY_BYTES} bytes`);
  const { text, userTaskId, approved } = (await json(request)) as Record<string, never>;
  const instanceId = await instanceOf(client, chatId);

  if (action === 'messages') {
    await client.send(instanceId === undefined ? '/channels/chats' : '/channels/follow-ups', {
      chatId,
      text,
    });
  } else if (action === 'approval' && (await client.getUserTask(userTaskId)).instanceId === instanceId) {
    await client.completeUserTask(userTaskId, { approved });
  } else if (action === 'cancel' && instanceId !== undefined) {
    await client.cancelInstance(instanceId);
  } else return response.writeHead(404).end();
  return response.writeHead(204).end();
}

/** The first correlation key of an instance is also its business key, by which it is found after its end too. */
async function instanceOf(client: Client, chatId: string): Promise<string | undefined> {
  return (await client.findInstances(chatId, { processId: 'chat' })).instances[0]?.id;
}

async function passOnEvents(client: Client, chatId: string, after: string, response: ServerResponse) {
  const left = new AbortController();
  response.on('close', () => left.abort());
  response.writeHead(200, {
    'content-type': 'text/event-stream',
    'cache-control': 'no-store',
    // Otherwise nginx holds the events back.
    'x-accel-buffering': 'no',
  });
  response.flushHeaders();
  const instanceId = await instanceOf(client, chatId);
  if (instanceId === undefined) return response.end('data: {"type":"ended","status":"unknown"}\n\n');
  for await (const event of client.follow(instanceId, { after, signal: left.signal })) {
    if (!response.write(`data: ${JSON.stringify(event)}\n\n`)) await once(response, 'drain', left);
  }
  return response.end();
}
