/**
 * The edition of the rules by which a package's files are read.
 *
 * A deployment is stored as files and compiled again at every start. Its running instances fit the model that was
 * compiled when they began, so a deployment keeps the edition under which it was first stored. Code that refuses a file
 * which an earlier edition accepted, or gives it another meaning, checks the edition first. Code that only accepts more
 * needs no check.
 *
 * 1: release 0.1.0.
 * 2: vendor extensions that edition 1 left out are executed or refused; Camunda 8's variable scopes.
 */
export const EDITIONS = [1, 2] as const;

export type Edition = (typeof EDITIONS)[number];

/** The edition of new deployments. */
export const CURRENT_EDITION: Edition = 2;
