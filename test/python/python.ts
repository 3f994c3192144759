/** Where the Python SDK and its test programs are, and whether this machine can run them. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

export const hasPython =
  spawnSync('python3', ['-c', 'import sys; assert sys.version_info >= (3, 10)']).status === 0;

export const PACKAGE_DIR = fileURLToPath(new URL('../../python', import.meta.url));
/** Hundreds of programs load the SDK. Its bytecode is kept for them, but not beside the source. */
const BYTECODE_DIR = fileURLToPath(new URL('../../.cache/python-bytecode', import.meta.url));
export const PYTHON_ENV = {
  ...process.env,
  PYTHONPATH: PACKAGE_DIR,
  PYTHONDONTWRITEBYTECODE: '',
  PYTHONPYCACHEPREFIX: BYTECODE_DIR,
};

export const pythonFile = (name: string) => fileURLToPath(new URL(name, import.meta.url));
