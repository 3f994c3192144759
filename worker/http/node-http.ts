/** Requests through `node:http`, which take a fraction of the processor time of Node's `fetch`. It is looked up at run time. */

export interface RawRequest {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | null;
  readonly signal: AbortSignal;
}

export interface RawResponse {
  readonly status: number;
  readonly headers: Pick<Headers, 'get' | 'has'>;
  /** @throws Error if the body is longer, or is cut off */
  readText(maxBytes: number): Promise<string>;
}

/** Follows no redirect. */
export type SendRequest = (url: string, request: RawRequest) => Promise<RawResponse>;

interface NodeResponse extends AsyncIterable<Uint8Array> {
  readonly statusCode: number;
  readonly headers: Readonly<Record<string, string | undefined>>;
}

interface NodeRequest {
  on(name: 'error', listener: (error: Error) => void): NodeRequest;
  end(body: Uint8Array | undefined): void;
}

interface NodeProcess {
  readonly versions?: { readonly deno?: string; readonly bun?: string };
  getBuiltinModule?(id: string): {
    request(url: string, options: object, onResponse: (response: NodeResponse) => void): NodeRequest;
  };
}

/** Returns null outside Node, because Deno and Bun have `node:http` only for compatibility. */
export function nodeHttp(baseUrl: string): SendRequest | null {
  const { process } = globalThis as { readonly process?: NodeProcess };
  if ((process?.versions?.deno ?? process?.versions?.bun) !== undefined) return null;
  const http = process?.getBuiltinModule?.(baseUrl.startsWith('https:') ? 'node:https' : 'node:http');
  if (http === undefined) return null;
  const encoder = new TextEncoder();
  return (url, { method, headers, body, signal }) =>
    new Promise((resolve, reject) => {
      http
        .request(url, { method, headers, signal }, (response) => resolve(responseOf(response)))
        .on('error', reject)
        // The body goes as bytes. With a string, Node would write the headers in UTF-8, whereas `fetch` writes Latin-1.
        .end(body === null ? undefined : encoder.encode(body));
    });
}

function responseOf(response: NodeResponse): RawResponse {
  const get = (name: string): string | null => response.headers[name] ?? null;
  return {
    status: response.statusCode,
    headers: { get, has: (name) => get(name) !== null },
    readText: async (maxBytes) => {
      const decoder = new TextDecoder();
      let [text, sizeBytes] = ['', 0];
      for await (const chunk of response) {
        sizeBytes += chunk.byteLength;
        if (sizeBytes > maxBytes) throw new Error(`the answer is longer than ${maxBytes} bytes`);
        text += decoder.decode(chunk, { stream: true });
      }
      return text + decoder.decode();
    },
  };
}
