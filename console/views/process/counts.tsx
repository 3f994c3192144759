/** Turns the statistics of a process into the badges on its diagram, and says what they leave out. */
import type { ElementStatistics } from '../../api/responses.ts';
import { formatCount, plural } from '../../components/format.ts';
import { CutNotice, Notice } from '../../components/layout.tsx';
import type { Decoration } from '../../diagram/decoration.ts';

function countText({ instances, isCut }: { instances: number; isCut: boolean }): string {
  return formatCount(instances) + (isCut ? '+' : '');
}

/** The process's own instances and those that have called it count together. */
export function badgesOf(statistics: ElementStatistics | undefined): Decoration['badges'] {
  const { elements = [], callers, ended } = statistics ?? {};
  const byElement = Map.groupBy([...elements, ...(callers?.elements ?? [])], ({ elementId }) => elementId);
  const live = [...byElement].flatMap(([elementId, counts]) => {
    const badge = (kind: 'active' | 'failed', field: 'instances' | 'incidents') => {
      const count = counts.reduce((sum, each) => sum + each[field], 0);
      return { elementId, kind, count, text: formatCount(count) };
    };
    return [badge('active', 'instances'), badge('failed', 'incidents')];
  });
  const ends = (ended?.ends ?? []).map(
    (end) =>
      ({ elementId: end.elementId, kind: 'ended', count: end.instances, text: countText(end) }) as const,
  );
  return [...live, ...ends].filter(({ count }) => count > 0);
}

export function CountNotices({
  statistics: { uncounted, isCut, callers, ended },
}: {
  statistics: ElementStatistics;
}) {
  return (
    <>
      <CutNotice isCut={isCut || callers?.isCut} />
      {uncounted > 0 && (
        <Notice>
          The counts leave out {plural(uncounted, 'instance')} from an earlier release, until the engine has
          read them.
        </Notice>
      )}
      {ended === null && <Notice>The ends are counted as soon as the database has built their index.</Notice>}
      {ended !== null && ended.unknown.instances > 0 && (
        <Notice>
          The counts at the ends leave out the instances whose ends were not recorded, as before release
          0.7.0: {countText(ended.unknown)}.
        </Notice>
      )}
    </>
  );
}
