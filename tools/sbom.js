/** Writes a CycloneDX list of the bundled libraries. `npm sbom` cannot tell which development dependencies a bundle contains. */
import { readFileSync, writeFileSync } from 'node:fs';

function componentOf({ name, version, license }) {
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  const licenses = typeof license === 'string' ? [{ license: { name: license } }] : [];
  return { type: 'library', 'bom-ref': purl, name, version, purl, licenses };
}

export function writeSbom(packages) {
  const own = componentOf(JSON.parse(readFileSync('package.json', 'utf8')));
  const components = new Map(packages.map(componentOf).map((each) => [each.purl, each]));
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: own },
    components: [...components.values()],
    dependencies: [{ ref: own.purl, dependsOn: [...components.keys()] }],
  };
  writeFileSync('dist/sbom.cdx.json', `${JSON.stringify(sbom, null, 2)}\n`);
}
