/** `.ci/run --full` and `npm test -- --full` set this, to add the tests that only a release needs. */
export const isFullRun = process.env['SUTRA_TEST_FULL'] === 'true';
