/** Compares the names and signatures of two versions of the Python package. */
import { execFileSync } from 'node:child_process';
import { PYTHON_ENV, pythonFile } from '../../python/python.ts';

function signaturesOf(dir: string) {
  const env = { ...PYTHON_ENV, PYTHONPATH: dir };
  return JSON.parse(execFileSync('python3', [pythonFile('signatures.py')], { env, encoding: 'utf8' }));
}

export function pythonBreaks(oldDir: string, newDir: string): string[] {
  const [old, now] = [oldDir, newDir].map(signaturesOf);
  const required = Object.entries(old.required).flatMap(([call, names]) =>
    (now.required[call] ?? []).flatMap((name) => (names.includes(name) ? [] : [`${call}(${name})`])),
  );
  return [
    ...old.offered.filter((each) => !now.offered.includes(each)).map((each) => `${each} is gone`),
    ...required.map((each) => `${each} is newly required`),
  ];
}
