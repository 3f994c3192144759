/**
 * The runtime's `fetch`, for any port. Node's refuses the ports that browsers block, such as 6000 and 10080. Those requests go
 * through `node:http`, which is looked up at run time so that the SDK imports nothing.
 */

interface NodeResponse extends AsyncIterable<Uint8Array> {
  readonly statusCode: number;
  readonly headers: Record<string, string>;
}

interface NodeRequest {
  on(name: 'error', listener: (error: Error) => void): NodeRequest;
  end(body: unknown): void;
}

interface NodeModules {
  getBuiltinModule?(id: 'node:stream'): {
    Readable: { toWeb(body: NodeResponse): ReadableStream<Uint8Array> };
  };
  getBuiltinModule?(id: string): {
    request(url: URL, options: object, onResponse: (response: NodeResponse) => void): NodeRequest;
  };
}

export function fetchAnyPort(send: typeof fetch): typeof fetch {
  return async (input, init = {}) => {
    try {
      return await send(input, init);
    } catch (error) {
      const isBlocked =
        error instanceof Error && error.cause instanceof Error && error.cause.message === 'bad port';
      const { process } = globalThis as { readonly process?: NodeModules };
      if (!isBlocked || typeof input !== 'string' || process?.getBuiltinModule === undefined) throw error;
      const url = new URL(input);
      const http = process.getBuiltinModule(`node:${url.protocol.slice(0, -1)}`);
      const { method, headers, signal, body } = init;
      const response = await new Promise<NodeResponse>((resolve, reject) => {
        http.request(url, { method, headers, signal }, resolve).on('error', reject).end(body);
      });
      const stream = process.getBuiltinModule('node:stream').Readable.toWeb(response);
      return new Response(stream, { status: response.statusCode, headers: response.headers });
    }
  };
}
