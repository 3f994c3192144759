import { readdirSync, readFileSync, writeFileSync } from 'node:fs';

/** Writes `licences.txt` into `outdir`, with the licence of each package that esbuild's `metafile` lists as an input. */
export function writeLicences(outdir, metafile) {
  const packages = new Set(
    Object.keys(metafile.inputs).flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []),
  );
  const licences = [...packages]
    .toSorted((one, other) => one.localeCompare(other))
    .map((folder) => {
      const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`, 'utf8'));
      const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
      return `${name} ${version}\n\n${file === undefined ? license : readFileSync(`${folder}/${file}`, 'utf8')}`;
    });
  writeFileSync(`${outdir}/licences.txt`, licences.join(`\n${'-'.repeat(80)}\n`));
}
