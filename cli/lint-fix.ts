/** `sutra lint --fix` adds the `=` that a value of a flow lacks. */
import { readFile, writeFile } from 'node:fs/promises';
import type { Finding, Place } from '../base/engine-error.ts';
import { decodeFileText } from '../base/file-text.ts';
import { getOrAdd } from '../base/get-or-add.ts';
import { quoteText } from '../base/quote-text.ts';
import { EQUALS_MISSING } from '../definitions/notations/flows/checks/forgotten-expressions.ts';
import { withEquals } from '../definitions/package/editing/add-equals.ts';
import { lintTargets } from './lint-targets.ts';

/** Says on the standard error what it has changed. */
export async function fixTargets(targets: readonly string[]): Promise<void> {
  // Two targets may hold one file, so each is checked after the one before has been fixed.
  for (const target of targets) {
    // A new expression may show that the flow has a name, which puts another text in doubt.
    while (await addEquals(await lintTargets([target])));
  }
}

async function addEquals(findings: readonly Finding[]): Promise<boolean> {
  const placesByFile = new Map<string, Place[]>();
  for (const { code, place } of findings)
    if (code === EQUALS_MISSING) getOrAdd(placesByFile, place.file ?? '', () => []).push(place);
  for (const [file, places] of placesByFile) {
    const fixed = withEquals(await readFile(file), places);
    await writeFile(file, fixed);
    // A text that was meant as one has become an expression too, so the author must see each.
    const lines = decodeFileText(fixed)?.split(/\r\n?|\n/) ?? [];
    for (const { line = 1 } of places)
      process.stderr.write(`${file}:${line}: added = in ${quoteText(lines[line - 1]?.trim() ?? '')}\n`);
  }
  return placesByFile.size > 0;
}
