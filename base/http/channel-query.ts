/** Describes how an incoming HTTP channel uses the query of a request. */

/** A sender checks the channel's URL with a request whose answer must be one of its own query parameters. */
export interface Handshake {
  readonly method: 'GET' | 'POST';
  /** The value of this parameter is the answer. */
  readonly echo: string;
  /** The request must have the referenced secret in this parameter. */
  readonly token?: { readonly parameter: string; readonly reference: string };
}

/** Carries the parameters that a channel lists under `query`, as a query string, so that a stored message keeps them. */
export const QUERY_HEADER = 'sutra-park-query';
