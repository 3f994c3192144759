import type { LiveSettings } from '../../config/ceilings.ts';
import type { Siblings } from '../../engine/ports/siblings.ts';

/** `sutra serve` gives this to its engine, beside the options that any program can give. */
export interface EngineHost {
  /** The engine's settings, whose ceilings can be reloaded. */
  readonly live: LiveSettings;
  readonly siblings?: Siblings;
  /** The engine serves operators, and does nothing by itself (`../hold.ts`). */
  readonly isHeld?: boolean;
}
