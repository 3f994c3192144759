/**
 * A minimal HTTP client on plain sockets, which stay open and carry one request at a time. The client shares its cores with the
 * measured server, and a request through `node:http` would cost about as much as it costs the engine.
 */
import { connect, type Socket } from 'node:net';

export interface HttpAnswer {
  readonly status: number;
  readonly text: string;
}

interface Waiting {
  readonly resolve: (answer: HttpAnswer) => void;
  readonly reject: (error: Error) => void;
}

const HEADERS_END = Buffer.from('\r\n\r\n');
const CONTENT_LENGTH = /\r\ncontent-length: (\d+)/i;
const CHUNKED = /\r\ntransfer-encoding: chunked/i;

export class HttpClient {
  readonly #host: string;
  readonly #port: number;
  /** The header lines of every request. */
  readonly #head: string;
  readonly #maxSockets: number;
  readonly #free: Connection[] = [];
  readonly #connections = new Set<Connection>();
  readonly #queue: ((connection: Connection) => void)[] = [];

  /** A password in `baseUrl` is sent as a bearer token. */
  constructor(baseUrl: string, maxSockets: number) {
    const url = new URL(baseUrl);
    this.#host = url.hostname;
    this.#port = Number(url.port);
    this.#head = `host: ${url.hostname}\r\n${url.password && `authorization: Bearer ${url.password}\r\n`}`;
    this.#maxSockets = maxSockets;
  }

  post(path: string, body: string, headers: Readonly<Record<string, string>> = {}): Promise<HttpAnswer> {
    const length = Buffer.byteLength(body);
    const own = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    return this.#send(
      `POST ${path} HTTP/1.1\r\n${this.#head}content-type: application/json\r\n` +
        `content-length: ${String(length)}\r\n${own.join('')}\r\n${body}`,
    );
  }

  get(path: string): Promise<HttpAnswer> {
    return this.#send(`GET ${path} HTTP/1.1\r\n${this.#head}\r\n`);
  }

  /** Requests under way are rejected. */
  close(): void {
    for (const connection of this.#connections) connection.close();
  }

  async #send(request: string): Promise<HttpAnswer> {
    const connection = await this.#takeConnection();
    try {
      return await connection.send(request);
    } finally {
      const next = this.#queue.shift();
      if (next === undefined) this.#free.push(connection);
      else next(connection);
    }
  }

  #takeConnection(): Promise<Connection> | Connection {
    const free = this.#free.pop();
    if (free !== undefined) return free;
    if (this.#connections.size >= this.#maxSockets)
      return new Promise((resolve) => this.#queue.push(resolve));
    const connection = new Connection(this.#host, this.#port);
    this.#connections.add(connection);
    return connection;
  }
}

/** One connection, which is opened again after it has closed. */
class Connection {
  readonly #host: string;
  readonly #port: number;
  #socket: Socket | null = null;
  #received: Buffer = Buffer.alloc(0);
  #waiting: Waiting | null = null;

  constructor(host: string, port: number) {
    this.#host = host;
    this.#port = port;
  }

  send(request: string): Promise<HttpAnswer> {
    const socket = (this.#socket ??= this.#connect());
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      socket.write(request);
    });
  }

  close(): void {
    this.#socket?.destroy();
  }

  #connect(): Socket {
    const socket = connect(this.#port, this.#host);
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => {
      this.#received = this.#received.length === 0 ? chunk : Buffer.concat([this.#received, chunk]);
      this.#read();
    });
    socket.on('error', (error) => {
      this.#fail(error);
    });
    socket.on('close', () => {
      this.#socket = null;
      this.#fail(new Error('the connection was closed'));
    });
    return socket;
  }

  #read(): void {
    const end = this.#received.indexOf(HEADERS_END);
    if (end === -1) return;
    const head = this.#received.toString('latin1', 0, end);
    const status = Number(head.slice(9, 12));
    const length = status === 204 ? '0' : CONTENT_LENGTH.exec(head)?.[1];
    if (length === undefined && !CHUNKED.test(head)) {
      this.#fail(new Error(`an answer without a length: ${head.slice(0, 200)}`));
      return;
    }
    const rest = this.#received.subarray(end + HEADERS_END.length);
    const body = length === undefined ? joinedChunks(rest) : rest;
    if (body === null || body.length < Number(length ?? 0)) return;
    const answer = { status, text: body.toString() };
    this.#received = rest.subarray(rest.length);
    const waiting = this.#waiting;
    this.#waiting = null;
    waiting?.resolve(answer);
  }

  #fail(error: Error): void {
    this.#received = Buffer.alloc(0);
    const waiting = this.#waiting;
    this.#waiting = null;
    waiting?.reject(error);
  }
}

/** Returns a chunked body without its framing, or null if its end has not arrived. */
function joinedChunks(bytes: Buffer): Buffer | null {
  const chunks: Buffer[] = [];
  for (let at = 0; ;) {
    const lineEnd = bytes.indexOf('\r\n', at);
    if (lineEnd === -1) return null;
    const size = Number.parseInt(bytes.toString('latin1', at, lineEnd), 16);
    const start = lineEnd + 2;
    at = start + size + 2;
    if (at > bytes.length) return null;
    if (size === 0) return Buffer.concat(chunks);
    chunks.push(bytes.subarray(start, start + size));
  }
}
