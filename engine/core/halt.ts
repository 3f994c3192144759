/** An instance is halted while it is failed or paused. Its barrier (barrier.ts) is the same for both. */
import type { CoreCode } from './state/codes.ts';
import type { Snapshot } from './state/snapshot.ts';

export const INSTANCE_PAUSED = 'SUTRA.INBOUND.INSTANCE_PAUSED' satisfies CoreCode;

export function isHalted(snapshot: Snapshot | null): boolean {
  return snapshot !== null && (snapshot.status === 'failed' || snapshot.pause !== undefined);
}

/** Whether a halted instance has refused something that it may take later. */
export function isHaltRefusal({ code }: { readonly code: string }): boolean {
  return code === 'SUTRA.INBOUND.INSTANCE_FAILED' || code === INSTANCE_PAUSED;
}
