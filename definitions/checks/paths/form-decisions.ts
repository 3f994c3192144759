import type { ProcessDefinition, UserTask } from '../../model/model.ts';
/** Finds the fields of a write that hold a person's decision. Other fields of a form may well be corrected later, or only be stored. */
import { overlap } from '../../model/variables/accesses.ts';
import type { PlacedWrite } from '../../model/variables/write-graph.ts';
import { pathOf } from '../nulls/guards.ts';
import { fieldsOfTask, formOf, requiredNamesOf } from '../types/form-types.ts';
import type { PackageFacts } from '../types/package-facts.ts';
import type { Path } from './process-paths.ts';

const YES = /(?:approved?|approval|accept(?:ed)?|granted|^ok)$/i;
const NO = /(?:reject(?:ed)?|declined?|deny|denied)$/i;
const VERDICT = /(?:decision|verdict)$/i;

export interface Decision {
  readonly path: Path;
  /** The field's name or its options say that it approves or refuses something. */
  readonly isApproval: boolean;
  /** The field has these values after a Yes and after a No, if its words tell. */
  readonly answers?: readonly [yes: boolean | string, no: boolean | string];
}

/** A called flow passes a decision on if its `result` names it. */
export function decisionsOf(
  { origin, path }: PlacedWrite,
  facts: PackageFacts,
  callers: readonly ProcessDefinition[] = [],
): readonly Decision[] {
  const inside = (each: Decision): Decision => ({ ...each, path: [...path, ...each.path] });
  if (origin.kind === 'person') return decisionsInForm(origin.task, facts).map(inside);
  const called =
    origin.kind === 'called' && origin.expression === null ? facts.calledBy(origin.call) : undefined;
  if (called?.result === undefined || callers.includes(called) || facts.isExhausted) return [];
  facts.spend(called.nodes.size);
  const inner = [...facts.graphOf(called).writesByName.values()]
    .flat()
    .flatMap(({ write }) => (write === null ? [] : decisionsOf(write, facts, [...callers, called])));
  return called.result.flatMap(({ name, expression: { tree, text } }) => {
    const read = pathOf(tree, text);
    const decision = inner.find((each) => overlap(each.path, read) && read.length <= each.path.length);
    return decision ? inside({ ...decision, path: [name, ...decision.path.slice(read.length)] }) : [];
  });
}

function decisionsInForm(task: UserTask, { parts }: PackageFacts): readonly Decision[] {
  const required = requiredNamesOf(task, parts.forms);
  const hasSchema = formOf(task, parts.forms)?.jsonSchema !== null;
  const { fields } = fieldsOfTask(task, parts);
  const booleanCount = fields.filter(({ value }) => value.type.kind === 'boolean').length;
  return fields.flatMap(({ path, value: { type } }): readonly Decision[] => {
    const name = path.at(-1) ?? '';
    const isNamed = [YES, NO, VERDICT].some((words) => words.test(name));
    if (type.kind === 'string' && type.values !== undefined) {
      const words = type.values.map(String);
      const no = words.find((each) => NO.test(each) || (isNamed && /^no$/i.test(each)));
      const yes = words.find((each) => YES.test(each) || (isNamed && /^yes$/i.test(each)));
      if (yes !== undefined && no !== undefined && !NO.test(name))
        return [{ path, isApproval: true, answers: [yes, no] }];
      return isNamed ? [{ path, isApproval: true }] : [];
    }
    // A required checkbox of form-js can only be ticked.
    if (type.kind !== 'boolean' || (required.includes(name) && !hasSchema)) return [];
    if (isNamed) return [{ path, isApproval: true, answers: [!NO.test(name), NO.test(name)] }];
    return required.includes(name) && booleanCount === 1 ? [{ path, isApproval: false }] : [];
  });
}
