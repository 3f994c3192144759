/** The page `docs/reference/editions.md`, from the table of behaviours. */
import { behaviours, editions, type BehaviourRow } from '../../definitions/edition.ts';
import { GENERATED, line } from './markdown.ts';

const INTRODUCTION = `A deployment keeps the _edition_ of the release that first stored it: the rules by which its files are read, and by which
its workers and senders are answered. An upgrade therefore does not change what a deployed package means. A correction of a plainly
wrong result applies to all editions, and is not listed here.

Deploying the same bytes again keeps the edition. To get the current one, change the package's version or any other byte, and deploy
it. Check its workers against the tables below first. Running instances stay on their deployment until you migrate them.

The warning \`SUTRA.DIALECT.EARLIER_EDITION\` marks places in a model that the current edition reads differently.
\`GET /sutra/deployments/{id}/findings\` lists them.

A replica does not serve a deployment of a later edition than it knows. It logs \`deployment-unreadable\`, and refuses the deployment's
work with \`SUTRA.DEPLOYMENT.EDITION_UNKNOWN\`. An instance or value in a later format gets \`SUTRA.CODEC.FORMAT_UNKNOWN\`. Neither
changes anything, and everything else keeps running.`;

export function editionsPage(): string {
  const sections = Object.entries(editions)
    .toSorted(([one], [other]) => Number(one) - Number(other))
    .flatMap(([edition, { release }]) => {
      const rows = Object.entries<BehaviourRow>(behaviours).filter(
        ([, { since }]) => String(since) === edition,
      );
      const table = [
        line('behaviour', 'from this edition on', 'in earlier editions'),
        line('---', '---', '---'),
        ...rows.map(([name, { now, before }]) => line(`\`${name}\``, now, before)),
      ];
      return [
        `## Edition ${edition}: release ${release}`,
        rows.length === 0 ? 'The first edition.' : table.join('\n'),
      ];
    });
  return ['# Editions', GENERATED, INTRODUCTION, ...sections].join('\n\n') + '\n';
}
