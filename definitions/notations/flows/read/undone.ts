/** Checks that each `compensate` step names a step that can be undone. */
import { nearestName } from '../../../../base/nearest-name.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { YamlFile } from '../../yaml/reader.ts';
import { compensationOf } from '../compensation.ts';
import type { Flow } from '../flow.ts';

export function refuseUnknownTargets(flow: Flow, file: YamlFile): void {
  const { activityIds, callerIds, throws } = compensationOf(flow);
  const undoable = [...activityIds.keys()].filter((id) => !callerIds.has(id));
  for (const { target } of throws.keys()) {
    if (target === null || activityIds.has(target.text)) continue;
    const near = nearestName(target.text, [...activityIds.keys()]);
    const help =
      undoable.length === 0
        ? 'no step of this flow has compensate'
        : `those are ${undoable.map(shown).join(', ')}`;
    const message = `compensate names ${shown(target.text)}, which is not the id of a step that has compensate or contains one; ${near === null ? help : `the nearest is ${shown(near)}`}`;
    file.error('SUTRA.FLOWS.VALUE_INVALID', message, target.place());
  }
}
