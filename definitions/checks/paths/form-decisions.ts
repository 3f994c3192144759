/** Finds the fields of a write that hold a person's decision. Other fields of a form may well be corrected later, or only be stored. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isContext } from '../../data/values/value.ts';
import type { ProcessDefinition, UserTask } from '../../model/model.ts';
import { overlap } from '../../model/variables/accesses.ts';
import type { PlacedWrite } from '../../model/variables/write-graph.ts';
import { pathOf } from '../nulls/guards.ts';
import { fieldsOfTask, formOf, requiredNamesOf } from '../types/form-types.ts';
import type { PackageFacts } from '../types/package-facts.ts';
import type { Path } from './process-paths.ts';

const YES =
  /(?:approved?|approval|accept(?:ed)?|granted|^ok|genehmig(?:t|en|ung)|frei(?:gegeben|geben|gabe))$/i;
export const NO = /(?:reject(?:ed)?|declined?|refused?|deny|denied|abgelehnt|ablehnen)$/i;
const VERDICT = /(?:decision|verdict|entscheidung)$/i;
/** `needsApproval` and `notApproved` do not say that something is approved. */
const OTHER_SENSE = /^(?:needs?|requires?|not|nicht)[A-Z_]|(?:[Dd]is|[Uu]n)approv/;
/** Such a field only explains the others. */
const REMARK = /comment|note|reason|remark|kommentar|bemerkung|grund|gruendung/i;

export interface Decision {
  readonly path: Path;
  /** The field's name or its options say that it approves or refuses something. */
  readonly isApproval: boolean;
  /** The field has these values after a Yes and after a No, if its words tell. */
  readonly answers?: readonly [yes: boolean | string, no: boolean | string];
}

/** A called flow passes a decision on if its `result` names it. */
export function decisionsOf({ origin, path }: PlacedWrite, facts: PackageFacts): readonly Decision[] {
  const inside = (each: Decision): Decision => ({ ...each, path: [...path, ...each.path] });
  if (origin.kind === 'person') return decisionsInForm(origin.task, facts).map(inside);
  const called =
    origin.kind === 'called' && origin.expression === null ? facts.calledBy(origin.call) : undefined;
  if (called === undefined) return [];
  const known = getOrAdd(passedOn, facts, () => new Map());
  return getOrAdd(known, called, () => {
    // A recursive call passes nothing on.
    known.set(called, []);
    return decisionsInResult(called, facts);
  }).map(inside);
}

const passedOn = new WeakMap<PackageFacts, Map<ProcessDefinition, readonly Decision[]>>();

function decisionsInResult(called: ProcessDefinition, facts: PackageFacts): readonly Decision[] {
  if (called.result === undefined) return [];
  const inner = [...facts.graphOf(called).writesByName.values()]
    .flat()
    .flatMap(({ write }) => (write === null ? [] : decisionsOf(write, facts)));
  return called.result.flatMap(({ name, expression: { tree, text } }) => {
    const read = pathOf(tree, text);
    const decision = inner.find((each) => overlap(each.path, read) && read.length <= each.path.length);
    return decision ? { ...decision, path: [name, ...decision.path.slice(read.length)] } : [];
  });
}

function decisionsInForm(task: UserTask, { parts }: PackageFacts): readonly Decision[] {
  const required = requiredNamesOf(task, parts.forms);
  const schema = formOf(task, parts.forms)?.jsonSchema;
  const { fields } = fieldsOfTask(task, parts);
  const questions = fields.filter(({ path }) => !REMARK.test(path.at(-1) ?? ''));
  const demanded = questions.filter(({ path: [name = ''] }) => required.includes(name));
  const [main, second] = demanded.length > 0 ? demanded : questions;
  return fields.flatMap((field): readonly Decision[] => {
    const {
      path,
      value: { type },
    } = field;
    const name = path.at(-1) ?? '';
    const isNamed = [YES, NO, VERDICT].some((words) => words.test(name)) && !OTHER_SENSE.test(name);
    const isOnlyQuestion = field === main && second === undefined;
    if (type.kind === 'string' && type.values !== undefined) {
      const words = type.values.map(String);
      const no = words.find((each) => NO.test(each) || (isNamed && /^(?:no|nein)$/i.test(each)));
      const yes = words.find((each) => YES.test(each) || (isNamed && /^(?:yes|ja)$/i.test(each)));
      if (yes !== undefined && no !== undefined && !NO.test(name))
        return [{ path, isApproval: true, answers: [yes, no] }];
      if (isNamed || (isOnlyQuestion && no !== undefined)) return [{ path, isApproval: true }];
      const isYesOrNo = words.some((each) => /^(?:no|nein)$/i.test(each));
      return isOnlyQuestion && isYesOrNo ? [{ path, isApproval: false }] : [];
    }
    // A required checkbox of form-js can only be ticked, like a property with `const`.
    const property = isContext(schema?.['properties']) ? schema['properties'][name] : undefined;
    const isFixed = schema === null ? required.includes(name) : isContext(property) && 'const' in property;
    if (type.kind !== 'boolean' || isFixed) return [];
    if (isNamed) return [{ path, isApproval: true, answers: [!NO.test(name), NO.test(name)] }];
    return isOnlyQuestion ? [{ path, isApproval: false }] : [];
  });
}
