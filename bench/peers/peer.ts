/** A peer is one of the systems that are compared, including Sutra itself. */
import type { PickUpTimes } from './driver-protocol.ts';
import type { Usage } from './usage.ts';

export interface Peer {
  readonly name: string;
  /** Starts the peer's server, if it has one. The cleanup stops it. */
  start(): Promise<void>;
  throughput(load: Load): Promise<Usage>;
  /** Sends each unit when the outcome of the last one is recorded. Returns units a second. */
  oneAtATime(seconds: number): Promise<number>;
  /** Measures how soon an idle worker has a new unit. */
  pickUp?(units: number): Promise<PickUpTimes>;
}

export interface Load {
  readonly workers: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
}
