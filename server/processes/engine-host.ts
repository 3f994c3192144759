import type { LiveSettings } from '../../config/ceilings.ts';
import type { Siblings } from '../../engine/ports/siblings.ts';

/** What `sutra serve` gives to its engine, beside the options of any program. */
export interface EngineHost {
  /** It holds the engine's settings. */
  readonly live: LiveSettings;
  readonly siblings?: Siblings;
}
