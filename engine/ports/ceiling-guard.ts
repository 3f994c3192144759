import type { Excess } from '../../base/operate/ceiling-excess.ts';

/** An empty name stands for several modules or tenants. */
export interface ExcessOwner {
  readonly tenant: string;
  readonly module: string;
}

/** Handles the requests over a ceiling that are refused only under `sutra.ceilings.enforce`. */
export interface CeilingGuard {
  /** Logs the excess, and counts it for `sutra worker ceilings`. */
  exceeded(owner: ExcessOwner, excess: Excess): void;
  /** Does the same unless ceilings are enforced. @throws EngineError SUTRA.HTTP.FIELD_INVALID if they are */
  admit(owner: ExcessOwner, excess: Excess | null, field: string): void;
}
