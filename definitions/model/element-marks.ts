/**
 * Describes a process that was written for an engine which runs an instance on one thread, inside the application.
 * The rules that such a process follows are in engine/core/depth-first.
 */
export interface ElementMarks {
  /** The tasks whose work ran on the engine's thread. Nothing else in the instance moves while a worker has one. */
  readonly inlineIds: ReadonlySet<string>;
  /** A token that takes one of these flows, or begins a run of one of these loops, lets all other ready work go first. */
  readonly asyncIds: ReadonlySet<string>;
  /** The tasks that stand for execution listeners, by their own ids and in the order in which they run. */
  readonly listeners: ReadonlyMap<string, ListenerTask>;
  /** The ids of the tasks for end listeners, by the id of their element or process. */
  readonly endListenerIds: ReadonlyMap<string, readonly string[]>;
  /** The sub-processes that were added to hold an element's mappings or loop around its listeners, with that element's id. */
  readonly wrappedIds: ReadonlyMap<string, string>;
  /** The activities whose input mappings are all evaluated outside them, so that none sees another. */
  readonly independentInputIds: ReadonlySet<string>;
  /** The looping activities whose runs have no scope of their own, so that their inputs belong to the loop and outlive a run. */
  readonly loopInputIds: ReadonlySet<string>;
  /** The call activities that pass on the business key only because they pass all variables. */
  readonly keyPassingIds: ReadonlySet<string>;
  /** The top-level elements whose code reads the business key. */
  readonly keyReaderIds: readonly string[];
  /** This lists, for each activity, the variables whose output mappings also run when it is interrupted. */
  readonly finalOutputs: ReadonlyMap<string, readonly string[]>;
  /** This names, for each script task, the result variable that keeps its value when the script gives null. */
  readonly scriptResults: ReadonlyMap<string, string>;
  /** Every conditional event, with the changes of variables for which its condition is evaluated. */
  readonly conditions: ReadonlyMap<string, ChangeFilter>;
}

export interface ListenerTask {
  readonly elementId: string;
  readonly event: 'start' | 'end';
}

/** A property that is null lets every change through. */
export interface ChangeFilter {
  readonly names: readonly string[] | null;
  readonly kinds: readonly string[] | null;
}
