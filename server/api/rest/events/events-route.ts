/**
 * The route that streams the events of an instance or a job. See docs/reference/events.md.
 *
 * R1 A follower holds one page. The next is read only when its connection has taken that one.
 * R2 A response that ends without the event `ended` asks the client to connect again, which checks its credential anew.
 */
import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { EngineError } from '../../../../base/engine-error.ts';
import type { Follower } from '../../../../engine/intake/held/followers.ts';
import { isInScope } from '../../../../engine/ports/scope.ts';
import { onlyRow } from '../../../../engine/store/driver/returning.ts';
import {
  findStream,
  isBefore,
  readStreamHeads,
  type StreamHead,
} from '../../../../engine/store/instances/events.ts';
import { noContent, type Answer } from '../../http/answer.ts';
import type { Call } from '../../http/route.ts';
import type { Services } from '../../services.ts';
import * as about from '../concerns.ts';
import { uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, type RestRoute } from '../rest-route.ts';
import { schemaRef } from '../schemas/parts.ts';
import { END_INDEX, endOf, eventIdInvalid, idOf, positionOf, startOf, type Position } from './event-ids.ts';
import { EventPages, eventText, type Followed, type Page } from './event-pages.ts';

const EVENT_STREAM = 'text/event-stream';

/** No instance has more turns. */
const MAX_TURNS = 2 ** 31 - 1;

/** A comment is sent after so much silence, so that proxies keep the connection and clients notice a dead one. */
const KEEP_ALIVE_MS = 15_000;

/** A browser connects again after one second instead of three. The line also makes proxies pass the headers on. */
const OPENING = 'retry: 1000\n\n';

export function eventsRoute(services: Services): RestRoute {
  const pages = new EventPages(services);
  return defineRoute({
    method: 'GET',
    path: '/sutra/events/{id}',
    concerns: about.events,
    grant: 'runs:read',
    checksScope: true,
    operationId: 'followEvents',
    tag: 'instances',
    summary: 'Streams the events of an instance or a job until it ends. An instance needs the grant `read`.',
    params: { id: uuidOf('the id of an instance or a job') },
    query: {
      after: q.text(
        'The id of the last event that the caller has. The header `Last-Event-ID` takes precedence.',
      ),
      turns: q.integer(
        { minimum: 1, maximum: MAX_TURNS, default: MAX_TURNS },
        'Without an id to resume after, the stream begins with this many of the latest turns.',
      ),
      wait: q.flag('With `false`, the response ends after the events so far. Default: `true`.'),
    },
    answers: {
      200: {
        description: 'Server-Sent Events. The data of each is one such object.',
        contentType: EVENT_STREAM,
        schema: schemaRef('StreamEvent'),
      },
      204: {
        description: 'The caller already has the event `ended`.',
        contentType: EVENT_STREAM,
        schema: {},
      },
    },
    codes: ['SUTRA.EVENTS.NOT_FOUND', 'SUTRA.EVENTS.ID_INVALID', 'SUTRA.EVENTS.TOO_MANY_FOLLOWERS'],
    handle: async (call) => {
      services.followers.checkRoom();
      const lastId = String(call.headers['last-event-id'] ?? '') || call.query.after;
      const last = lastId === null ? null : positionOf(lastId);
      const stream = await streamFor(services, call, call.params.id);
      const head = onlyRow(await readStreamHeads(services.database, [stream]));
      if (last !== null && hasSeenEnd(stream, head, last)) return noContent;
      if (last !== null && !head.isGone && isBefore(head, last)) throw eventIdInvalid(idOf(last));
      const from = last === null ? startOf(head, call.query.turns) : { ...last, index: last.index + 1 };
      const reader = new EventReader(pages, stream, head, from);
      // The first page is read before the response begins, so that its failure gets a status and a code.
      if (!(await reader.readPage()) && head.isGone) throw notFound(stream.id);
      return streamAnswer(services, reader, call.signal, call.query.wait !== false);
    },
  });
}

/** The history of a deleted instance has no tenant, so only a caller without a scope gets it. */
async function streamFor({ database }: Services, { caller, scope }: Call, id: string): Promise<Followed> {
  const found = await findStream(database, id);
  if (found === null ? caller.scope('read') !== null : !isInScope(scope, found)) throw notFound(id);
  if (found === null) return { id, instanceId: id, deploymentId: null };
  if (found.channel !== null) return found;
  caller.authorize('read');
  if (!isInScope(caller.scope('read'), found)) throw notFound(id);
  return found;
}

function hasSeenEnd({ id, instanceId }: Followed, head: StreamHead, last: Position): boolean {
  if (head.endStatus === null && !head.isGone) return false;
  return id === instanceId ? last.index === END_INDEX : idOf(last) === idOf(endOf(head));
}

function notFound(id: string): EngineError {
  return new EngineError('SUTRA.EVENTS.NOT_FOUND', `there is no instance or job ${id}`, {
    attributes: { id },
  });
}

/** One follower's place in its stream. */
class EventReader {
  readonly stream: Followed;
  head: StreamHead;
  page: Page;
  readonly #pages: EventPages;

  constructor(pages: EventPages, stream: Followed, head: StreamHead, from: Position) {
    this.#pages = pages;
    this.stream = stream;
    this.head = head;
    this.page = { text: '', next: from };
  }

  /** Replaces `page` with the next one. Returns false if there is none up to the head. */
  async readPage(): Promise<boolean> {
    const { head } = this;
    const { next } = this.page;
    if (next === null) return false;
    if (!isBefore(head, next)) this.page = await this.#pages.read(this.stream, next, head);
    // A job has no history that could tell its end, and neither has an instance that was deleted at its end.
    else if (head.endStatus !== null)
      this.page = { text: eventText(endOf(head), { type: 'ended', status: head.endStatus }), next: null };
    else return false;
    return true;
  }
}

function streamAnswer(
  { followers, log }: Services,
  reader: EventReader,
  signal: AbortSignal,
  waits: boolean,
): Answer {
  const stream = async (body: Writable): Promise<void> => {
    const follower = followers.add(reader.stream, reader.head);
    const leave = (): void => follower.leave();
    const keepAlive = setTimeout(() => {
      if (!body.writableNeedDrain) body.write(':\n\n');
      keepAlive.refresh();
    }, KEEP_ALIVE_MS).unref();
    signal.addEventListener('abort', leave);
    try {
      body.write(OPENING);
      if (!signal.aborted) await writePages(body, reader, follower, waits);
    } catch (error) {
      if (!follower.signal.aborted) log.warn('events.read-failed', { id: reader.stream.id, error });
      body.destroy();
    } finally {
      // A reader that takes nothing must not hold up the shutdown, and a cut list of the events so far must not look whole.
      if (follower.signal.aborted && (body.writableLength > 0 || !waits)) body.destroy();
      clearTimeout(keepAlive);
      signal.removeEventListener('abort', leave);
      leave();
    }
  };
  const headers = {
    'content-type': EVENT_STREAM,
    'cache-control': 'no-store, no-transform',
    // nginx would otherwise collect the events in its buffer.
    'x-accel-buffering': 'no',
    'sutra-instance-id': reader.stream.instanceId,
  };
  return { status: 200, body: { kind: 'none' }, headers, stream };
}

async function writePages(
  body: Writable,
  reader: EventReader,
  follower: Follower,
  waits: boolean,
): Promise<void> {
  const { signal } = follower;
  while (!signal.aborted) {
    if (!body.write(reader.page.text)) await once(body, 'drain', { signal });
    while (!(await reader.readPage())) {
      const isOver = reader.page.next === null || reader.head.isGone || !waits;
      const head = isOver ? null : await follower.headAfter(reader.head);
      if (head === null) return;
      reader.head = head;
    }
  }
}
