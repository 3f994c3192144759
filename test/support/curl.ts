import { spawnSync } from 'node:child_process';

/** The commands of the manual need curl. */
export const hasCurl = spawnSync('curl', ['--version']).status === 0;
