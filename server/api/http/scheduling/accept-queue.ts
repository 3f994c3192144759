/**
 * Lets a busy replica accept a burst of connections, such as the clients of a replica that has failed. Node accepts one connection
 * in each iteration of the event loop, and a busy loop has only some dozen iterations a second. The burst would wait for many
 * seconds, and health probes would time out behind it. So sockets are paused while connections wait, which shortens the iterations.
 *
 * - Node does not show the system's queue. A run of iterations that each accept a connection counts as one.
 *   Under `--processes` the supervisor hands connections over with gaps, so runs are short and the pause helps less.
 * - Only reading is delayed, as by a slow network. Requests that have been read are answered as usual.
 * - Sockets are resumed when the queue is empty, or after `MAX_PAUSE_MS`, so endless new connections starve nobody.
 */
import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { setImmediate } from 'node:timers';

/** A shorter run may be chance. The number is a guess. */
const QUEUED_FROM = 3;
/** A pause must outlast the work in progress, and stay well below the timeouts of clients and probes. */
const MAX_PAUSE_MS = 500;

export class AcceptQueue {
  readonly #toPause: Socket[] = [];
  readonly #paused: Socket[] = [];
  #runLength = 0;
  #hasAccepted = false;
  #pausedAt = 0;

  noteAccepted(): void {
    if (this.#runLength === 0) setImmediate(() => this.#endIteration());
    this.#runLength += 1;
    this.#hasAccepted = true;
  }

  /** Pauses the socket if connections wait. That happens at the end of the iteration, because Node resumes it after a response. */
  giveWay(socket: Socket): void {
    if (this.#runLength >= QUEUED_FROM) this.#toPause.push(socket);
  }

  #endIteration(): void {
    if (!this.#hasAccepted) {
      this.#runLength = 0;
      this.#resume();
      return;
    }
    this.#hasAccepted = false;
    setImmediate(() => this.#endIteration());
    const now = performance.now();
    if (this.#paused.length === 0) this.#pausedAt = now;
    if (now - this.#pausedAt < MAX_PAUSE_MS) this.#pause();
    else this.#resume();
  }

  #pause(): void {
    for (const socket of this.#toPause.splice(0)) {
      // A socket that its reader has stopped is left for that reader to resume.
      if (socket.readableFlowing === true) this.#paused.push(socket.pause());
    }
  }

  #resume(): void {
    this.#toPause.length = 0;
    for (const socket of this.#paused.splice(0)) socket.resume();
  }
}
