import { readdirSync, readFileSync, writeFileSync } from 'node:fs';

/** Lists the packages that esbuild's `metafile` has among its inputs. */
export function packagesIn(metafile) {
  const folders = new Set(
    Object.keys(metafile.inputs).flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []),
  );
  return [...folders]
    .toSorted((one, other) => one.localeCompare(other))
    .map((folder) => {
      const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`, 'utf8'));
      return { folder, name, version, license };
    });
}

export function writeLicences(outdir, packages) {
  const licences = packages.map(({ folder, name, version, license }) => {
    const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
    return `${name} ${version}\n\n${file === undefined ? license : readFileSync(`${folder}/${file}`, 'utf8')}`;
  });
  writeFileSync(`${outdir}/licences.txt`, licences.join(`\n${'-'.repeat(80)}\n`));
}
