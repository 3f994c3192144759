/** A long-lived component. `stop` is idempotent, may be called before `start`, and leaves nothing running. */
export interface Service {
  start(): Promise<void>;
  stop(): Promise<void>;
}
