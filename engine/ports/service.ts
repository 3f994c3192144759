/** Long-lived parts. `stop` is idempotent, legal before `start`, and leaves nothing running. */
export interface Service {
  start(): Promise<void>;
  stop(): Promise<void>;
}
