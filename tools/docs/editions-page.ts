/** The page `docs/reference/editions.md`, from the table of behaviours. */
import { behaviours, editions, type BehaviourRow } from '../../definitions/edition.ts';
import { GENERATED, line } from './markdown.ts';

const INTRODUCTION = `An _edition_ is the set of rules by which a package's files are read, and by which its workers and senders are answered.
Name one in \`package.yaml\`, and no upgrade of the engine changes what the package means:

\`\`\`yaml
edition: 4
\`\`\`

| the package has | it gets |
| --- | --- |
| \`edition: 4\`, as \`sutra create\` writes it | All corrections, and the stricter checks of release 0.4.0. |
| \`edition: 3\`, or a lower whole number | The meaning of that edition, including the wrong results that later editions correct. |
| no \`edition\` | Edition 3 with the corrections of wrong results. \`SUTRA.PACKAGE.MEANING_CHANGED\` names each element that they change. |

For uploads through a Camunda API, \`sutra.compat.edition\` takes the place of the key.

A deployment keeps the edition under which it was first stored, also when the same bytes are deployed again. To move on, set \`edition\`
and deploy. Check the package's workers against the tables below first. Running instances stay on their deployment until you migrate them.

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
