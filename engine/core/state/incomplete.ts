/** Defines the errors by which the core asks for data that is not loaded. `advance` turns them into the result `incomplete`. */
import type { RecordKey } from './effect.ts';

/** Thrown when the turn must load all parts of the instance, which are the separately stored runs of its parallel loops. */
export class NeedsParts extends Error {
  constructor() {
    super('the turn needs all parts of the instance');
    this.name = 'NeedsParts';
  }
}

/** Thrown when the turn needs a data store record that is not loaded. */
export class NeedsRecord extends Error {
  readonly key: RecordKey;

  constructor(key: RecordKey) {
    super(`the turn needs a record of the data store ${key.store}`);
    this.name = 'NeedsRecord';
    this.key = key;
  }
}

/** The turn must know whether the requests of the instance's calls are under way. */
export class NeedsRequests extends Error {
  override readonly name = 'NeedsRequests';
}

/** A migration or cancellation must know which steps the instance has run. */
export class NeedsHistory extends Error {
  override readonly name = 'NeedsHistory';
}

/** A migration or cancellation must know which versions of other packages the instance has called. */
export class NeedsCalledDeployments extends Error {
  override readonly name = 'NeedsCalledDeployments';
}

/** A cancellation must know which messages it withdraws. */
export class NeedsUndelivered extends Error {
  override readonly name = 'NeedsUndelivered';
}
