/**
 * The parts of one instance within a batch: those that were read, those that its turns created, and the resulting writes.
 * Source: S6 of `engine/core/state/snapshot.ts`.
 *
 * - A part that was given to no turn is unchanged, whether or not it was read.
 * - Only changes are written. A part that is created and removed within the batch causes no write.
 */
import { stableKeysOf } from '../core/keys/echoed-key.ts';
import { encodePart } from '../core/state/snapshot-codec.ts';
import type { Part, Snapshot } from '../core/state/snapshot.ts';
import type { PartKey, PartWrite } from '../store/instances/parts.ts';

/** A part as it was read, decoded once for all passes over the batch. */
export interface StoredPart {
  readonly text: string;
  readonly part: Part;
}

export interface PartsRead {
  /** The keys are the ids of the parts. */
  readonly parts: ReadonlyMap<number, StoredPart>;
  /** These are all parts that the instance has. */
  readonly areAll: boolean;
}

/** The parts that a turn is given: none (null), the one that it concerns, or all. */
export type PartChoice = number | 'all' | null;

export interface PartWrites {
  readonly inserts: readonly PartWrite[];
  readonly updates: readonly PartWrite[];
  readonly deletes: readonly PartKey[];
}

const nothingRead: PartsRead = { parts: new Map(), areAll: false };

export class InstanceParts {
  /** Every stored part of the instance has been read. */
  readonly areAllKnown: boolean;
  readonly #read: ReadonlyMap<number, StoredPart>;
  readonly #mayBeStored: boolean;
  /** The current parts by id. The map is null until it gets its first part. */
  #present: Map<number, Part> | null = null;

  /** The snapshot is null if this batch starts the instance, which then has no stored parts. */
  constructor(snapshot: Snapshot | null, read: PartsRead | null) {
    const { parts, areAll } = read ?? nothingRead;
    this.#mayBeStored = snapshot !== null && hasParts(snapshot);
    this.areAllKnown = areAll || !this.#mayBeStored;
    this.#read = parts;
    for (const { part } of parts.values()) this.#put(part);
  }

  /** The parts of the choice that exist and are known, in the order of their ids. */
  chosen(choice: PartChoice): readonly Part[] {
    if (choice === null || this.#present === null) return [];
    if (choice === 'all') return [...this.#present.values()].sort((left, right) => left.id - right.id);
    const part = this.#present.get(choice);
    return part === undefined ? [] : [part];
  }

  /** The parts as they were read. */
  get asRead(): readonly Part[] {
    return [...this.#read.values()].map(({ part }) => part);
  }

  /** Replaces the parts that a turn was given with those that it returned. A part that it did not return is deleted. */
  replace(choice: PartChoice, parts: readonly Part[]): void {
    for (const { id } of this.chosen(choice)) this.#present?.delete(id);
    for (const part of parts) this.#put(part);
  }

  #put(part: Part): void {
    (this.#present ??= new Map()).set(part.id, part);
  }

  /** The database may hold parts of the instance, which must be deleted when it ends. */
  get mayBeStored(): boolean {
    return this.#mayBeStored || this.#read.size > 0;
  }

  /** The batch has read or created at least one part. */
  get areAny(): boolean {
    return (this.#present?.size ?? 0) + this.#read.size > 0;
  }

  writes(instanceId: string, snapshot: Snapshot | null): PartWrites {
    const inserts: PartWrite[] = [];
    const updates: PartWrite[] = [];
    for (const [partId, part] of this.#present ?? []) {
      const read = this.#read.get(partId);
      if (read?.part === part) continue;
      const write = {
        instanceId,
        partId,
        isOpen: part.scopes.length > 0,
        data: encodePart(part, snapshot),
        stableKeys: stableKeysOf(part.waits),
      };
      if (read === undefined) inserts.push(write);
      else if (read.text !== write.data) updates.push(write);
    }
    const deletes = [...this.#read.keys()].filter((partId) => this.#present?.has(partId) !== true);
    return { inserts, updates, deletes: deletes.map((partId) => ({ instanceId, partId })) };
  }
}

/** Tells whether one of the snapshot's loops keeps its iterations in parts. */
export function hasParts({ tokens }: Snapshot): boolean {
  return tokens.some((token) => token.loop?.isParted === true);
}
