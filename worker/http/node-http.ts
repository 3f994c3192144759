/** Requests through `node:http`, which take a fraction of the processor time of Node's `fetch`. It is looked up at run time. */
import { isNode, nodeModule } from './node-modules.ts';
import { writeBody, type BodyWriter } from './upload.ts';

export interface RawRequest {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | null;
  readonly onSent?: () => void;
}

/** Ends a request early. An AbortSignal would do the same, but it is costly to make and to listen to on Node 20. */
export interface Cancellation {
  isCancelled: boolean;
  /** The function that sends the request sets this before it returns. */
  cancel?: (reason: Error) => void;
}

export interface RawResponse {
  readonly status: number;
  readonly headers: Pick<Headers, 'get' | 'has'>;
  /** @throws Error if the body is longer than `maxBytes`, or is cut off */
  readText(maxBytes: number, onChunk: (chunk: Uint8Array) => void): Promise<string>;
}

/** Sends one request, and follows no redirect. */
export type SendRequest = (
  url: string,
  request: RawRequest,
  cancellation: Cancellation,
) => Promise<RawResponse>;

interface NodeResponse {
  readonly statusCode: number;
  readonly headers: Readonly<Record<string, string | undefined>>;
  on(name: 'data', listener: (chunk: Uint8Array) => void): void;
  on(name: 'end' | 'error', listener: (error: Error) => void): void;
  destroy(): void;
}

interface NodeRequest extends BodyWriter {
  on(name: 'error', listener: (error: Error) => void): NodeRequest;
  destroy(reason: Error): void;
}

interface NodeHttp {
  request(url: string, options: object, onResponse: (response: NodeResponse) => void): NodeRequest;
}

declare const Buffer: { from(text: string): Uint8Array; concat(chunks: readonly Uint8Array[]): Uint8Array };

/** Returns null outside Node. */
export function nodeHttp(baseUrl: string): SendRequest | null {
  if (!isNode()) return null;
  const http = nodeModule<NodeHttp>(baseUrl.startsWith('https:') ? 'https' : 'http');
  return (url, { method, headers, body, onSent }, cancellation) =>
    new Promise((resolve, reject) => {
      const request = http.request(url, { method, headers }, (response) => resolve(responseOf(response)));
      cancellation.cancel = (reason) => request.destroy(reason);
      // The body goes as bytes. With a string, Node would write the headers in UTF-8, whereas `fetch` writes Latin-1.
      writeBody(request.on('error', reject), body === null ? null : Buffer.from(body), onSent);
    });
}

function responseOf(response: NodeResponse): RawResponse {
  const get = (name: string): string | null => response.headers[name] ?? null;
  return {
    status: response.statusCode,
    headers: { get, has: (name) => get(name) !== null },
    readText: (maxBytes, onChunk) =>
      new Promise((resolve, reject) => {
        const chunks: Uint8Array[] = [];
        let sizeBytes = 0;
        response.on('error', reject);
        response.on('end', () => resolve(new TextDecoder().decode(Buffer.concat(chunks))));
        response.on('data', (chunk) => {
          chunks.push(chunk);
          onChunk(chunk);
          sizeBytes += chunk.byteLength;
          if (sizeBytes <= maxBytes) return;
          reject(new Error(`the answer is longer than ${maxBytes} bytes`));
          response.destroy();
        });
      }),
  };
}
