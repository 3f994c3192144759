/** These limits are far above any file of a modeler, and each has its own refusal. */
export const xmlBounds = {
  /** 10 MiB: the largest file of the public model collections we know has 0.5 MB. */
  maxBytes: 10 * 1024 * 1024,
  /** Limits the nesting of elements. Each sub-process takes two levels, and 200 is a generous guess. */
  maxDepth: 200,
  maxElements: 200_000,
  maxAttributesPerElement: 256,
  /** Limits the characters of an attribute's value. Layout extensions of some modelers hold whole JSON documents. */
  maxAttributeLength: 65_536,
  /** Limits the characters of an element's or attribute's name. */
  maxNameLength: 256,
  /** Limits the syntax errors that are reported for one file, because later errors mostly follow from the first. */
  maxProblems: 20,
} as const;
