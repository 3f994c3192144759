/** Responses to input that never became a request: bytes that are not HTTP, and requests that arrived too slowly. */
import { STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import type { ServerCode } from '../errors/codes.ts';
import { encodeProblem, makeProblem, PROBLEM_CONTENT_TYPE } from '../errors/problem.ts';
import { securityHeaders } from './security-headers.ts';

interface RawAnswer {
  readonly status: number;
  readonly code: ServerCode;
  readonly detail: string;
}

const BY_ERROR_CODE: Readonly<Record<string, RawAnswer>> = {
  HPE_HEADER_OVERFLOW: {
    status: 431,
    code: 'SUTRA.HTTP.HEADERS_TOO_LARGE',
    detail: 'the request line and headers are longer than 16 KiB',
  },
  ERR_HTTP_REQUEST_TIMEOUT: {
    status: 408,
    code: 'SUTRA.HTTP.REQUEST_TIMEOUT',
    detail: 'the request did not arrive whole in time',
  },
};

const MALFORMED: RawAnswer = {
  status: 400,
  code: 'SUTRA.HTTP.REQUEST_MALFORMED',
  detail: 'the bytes on this connection are not a valid HTTP request',
};

/** Sends an error response and closes the socket. It only closes if the client is gone or an earlier response is still due. */
export function answerClientError(error: NodeJS.ErrnoException, socket: Socket, isAnswerOwed: boolean): void {
  if (error.code === 'ECONNRESET' || !socket.writable || isAnswerOwed) {
    socket.destroy();
    return;
  }
  const { status, code, detail } = BY_ERROR_CODE[error.code ?? ''] ?? MALFORMED;
  answerRaw(socket, status, code, detail);
}

/** Writes a whole answer on a bare socket and closes it. */
export function answerRaw(
  socket: Socket,
  status: number,
  code: ServerCode,
  detail: string,
  extra: Readonly<Record<string, string>> = {},
): void {
  const body = encodeProblem(makeProblem(status, code, detail).problem);
  const headers: Readonly<Record<string, string>> = {
    'content-type': PROBLEM_CONTENT_TYPE,
    'content-length': String(body.byteLength),
    ...Object.fromEntries(securityHeaders(false)),
    connection: 'close',
    ...extra,
  };
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  // The connection is being closed, so further socket errors are expected and ignored.
  socket.on('error', () => socket.destroy());
  socket.write(`HTTP/1.1 ${String(status)} ${STATUS_CODES[status] ?? ''}\r\n${lines.join('')}\r\n`);
  socket.end(body, () => socket.destroySoon());
}
