/** A package of tenant `t` with these channels and flows, each flow by its id. */
export function flowPackage(
  channels: string[],
  flows: Record<string, string>,
  module = 'shop',
  version = '1',
) {
  return {
    'package.yaml': `labels: { tenant: t, module: ${module}, version: '${version}' }`,
    'channels.yaml': `channels:\n${channels.map((channel) => `  - { ${channel} }\n`).join('')}`,
    ...Object.fromEntries(Object.entries(flows).map(([id, text]) => [`flows/${id}.yaml`, text])),
  };
}
