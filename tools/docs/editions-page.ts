/** The page `docs/reference/edition-changes.md`, from the table of behaviours. */
import { behaviours, editions, type BehaviourRow } from '../../definitions/edition.ts';
import { GENERATED, line } from './markdown.ts';

const INTRODUCTION = `This page lists what each [edition](editions.md) changes. Before you move a package to a later edition, check its
models and workers against the tables in between. Editions 1.5 and 2.5 belong to stored deployments, and a package cannot name them.`;

export function editionsPage(): string {
  const sections = Object.entries(editions)
    .toSorted(([one], [other]) => Number(one) - Number(other))
    .flatMap(([edition, release]) => {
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
  return ['# What each edition changes', GENERATED, INTRODUCTION, ...sections].join('\n\n') + '\n';
}
