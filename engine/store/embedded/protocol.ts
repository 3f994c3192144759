/** The embedded database's thread and the engine's thread exchange these messages. */

export interface EmbeddedWorkerData {
  /** PostgreSQL's data directory is created if it is missing. If this is null, the data is kept in memory. */
  readonly directory: string | null;
  /** A new data directory begins as a copy of this tar file. Without one, it is initialised empty. */
  readonly snapshotFile: string | null;
}

export type ToWorker =
  /** Starts a connection, and discards the session state of the previous connection. */
  | { readonly kind: 'connect'; readonly settings: string }
  /** Whole messages of PostgreSQL's frontend protocol. */
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array<ArrayBuffer> }
  | { readonly kind: 'dump' }
  /** From here on the database's clock stands at this instant. Null gives it the real time again. */
  | { readonly kind: 'clock'; readonly nowMs: number | null }
  | { readonly kind: 'close' };

export type FromWorker =
  | { readonly kind: 'ready' }
  | { readonly kind: 'failed'; readonly message: string }
  | { readonly kind: 'connected' }
  /** Whole messages of the backend protocol. */
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array<ArrayBuffer> }
  | { readonly kind: 'dumped'; readonly bytes: Uint8Array<ArrayBuffer> }
  | { readonly kind: 'clockSet' }
  | { readonly kind: 'closed' };
