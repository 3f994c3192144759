/** `node:http` and nothing else, for the servers that show what can be reached. */
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Says `ready at <url>`, and ends with SIGTERM. `route` gets each request's path and body. */
export function serve(route: (path: string, text: string, response: ServerResponse) => void): void {
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => route(request.url ?? '', Buffer.concat(chunks).toString(), response));
  });
  server.listen(0, '127.0.0.1', () => {
    process.stdout.write(`ready at http://127.0.0.1:${String((server.address() as AddressInfo).port)}\n`);
  });
  process.once('SIGTERM', () => process.exit(0));
}

/** @param text JSON in ASCII */
export function answer(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, ['content-type', 'application/json', 'content-length', String(text.length)]);
  response.end(text);
}

export function giveUp(error: unknown): void {
  process.stderr.write(`${String(error)}\n`);
  process.exit(1);
}
