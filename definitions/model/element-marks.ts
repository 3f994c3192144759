/** The facts about single elements that some of a process's rules need (rules.ts), and that its nodes do not show. */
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
  /** The changes of variables for which a conditional event is evaluated. An event that is not listed takes all. */
  readonly conditions: ReadonlyMap<string, ChangeFilter>;
  /** The tasks that Camunda 8's workers see as execution listeners of another element. The core runs them as any task. */
  readonly listenerJobs: ReadonlyMap<string, ListenerTask>;
  /** This has every user task of a Camunda 8 process. */
  readonly userTasks: ReadonlyMap<string, UserTaskMarks>;
}

export const NO_MARKS: ElementMarks = {
  inlineIds: new Set(),
  asyncIds: new Set(),
  listeners: new Map(),
  endListenerIds: new Map(),
  wrappedIds: new Map(),
  independentInputIds: new Set(),
  loopInputIds: new Set(),
  keyPassingIds: new Set(),
  keyReaderIds: Object.freeze([]),
  finalOutputs: new Map(),
  scriptResults: new Map(),
  conditions: new Map(),
  listenerJobs: new Map(),
  userTasks: new Map(),
};

export interface UserTaskMarks {
  readonly headers: Readonly<Record<string, string>>;
  /** The task links a deployed form by this id, which may be FEEL after `=`. It is null for an external or embedded form. */
  readonly formId: string | null;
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
