/**
 * The sizes from which a snapshot is stored in pieces. They only tune its cost: pieces of any size are read alike, and no
 * behaviour depends on them. The engine never changes them. The simulation does, so that its small instances have pieces too.
 */
export const storageSizes = {
  /** The newest entries of a long list become a chunk when there are so many. Fewer would seldom be a large value. */
  chunkLength: 16,
  /** A loop that may have undo steps gets parts from so many open runs. Fewer cost a turn less than reading a part does. */
  undoPartsFromRuns: 32,
  /**
   * A variable is large from this many characters of text, and bytes in memory. From this size on, PostgreSQL would compress
   * the snapshot again for each turn.
   */
  largeValueLength: 2_048,
  /** The runs of a loop and the compensation records share a value from this `memorySize`. It is a guess. */
  sharedFromBytes: 8_192,
  /**
   * The `memorySize` of the variables that a called process may begin with in a part. Each part holds a copy, whereas the
   * snapshot stores a large value once. A guess: such a copy costs a turn about a millisecond.
   */
  maxGivenBytes: 65_536,
  /** A shorter snapshot stays in its row. Its changed pages and their lists would be about as long as itself. */
  pagedFromLength: 8_192,
  maxRootLength: 1_024,
  /** A new page ends at the first break after so many characters. */
  pageLength: 1_024,
  /** A stored page is looked up by so many of its first characters. A shorter one is cut again, and can join its neighbour. */
  pageHeadLength: 256,
};
