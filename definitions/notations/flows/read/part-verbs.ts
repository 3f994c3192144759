/** Verbs with steps inside: choose, parallel, for-each and repeat, and those that leave a loop. */
import type { PlaceSource } from '../../../data/xml/translated-document.ts';
import { form, formSchema, optional, readForm, required } from '../../yaml/forms.ts';
import { mapped } from '../../yaml/kinds.ts';
import { flag } from '../../yaml/scalars.ts';
import type { Branch, ChooseStep, ParallelStep, RepeatStep, Steps } from '../flow.ts';
import { expression, name, positiveInteger, steps, stepsOrNone, variable, type Kind } from './kinds.ts';
import { entriesOf, list } from './lists.ts';
import { verb, type VerbRow } from './verb.ts';

type Case = ChooseStep['cases'][number];

const whenForm = {
  fields: {
    when: required(expression, 'The condition of the case.'),
    name: optional(name, 'A display name.'),
    steps: optional(stepsOrNone, 'The steps of the case.'),
  },
  rules: { hints: { else: 'else is a case of its own, the last', if: 'its key is when' } },
} as const;

const elseForm = {
  fields: { else: required(stepsOrNone, 'The steps that run if no case is true.') },
  rules: {},
} as const;

type CaseOrElse =
  | { readonly kind: 'case'; readonly case: Case }
  | { readonly kind: 'else'; readonly steps: Steps; readonly place: PlaceSource };

const caseOrElse: Kind<CaseOrElse> = {
  what: 'a mapping of when and steps, or of else',
  schema: { anyOf: [formSchema(whenForm), formSchema(elseForm)] },
  read: (value, reader) => {
    const mapping = value.mapping(value.what);
    if (mapping === null) return value.mustBe(caseOrElse.what);
    if (mapping.has('else') && !mapping.has('when')) {
      const values = readForm(mapping, elseForm, reader);
      return values === null ? null : { kind: 'else', steps: values.else, place: mapping.place };
    }
    const values = readForm(mapping, whenForm, reader);
    if (values === null) return null;
    const { when, name: label, steps: inside } = values;
    return { kind: 'case', case: { when, name: label, steps: inside ?? [], place: mapping.place } };
  },
};

type Cases = Pick<ChooseStep, 'cases' | 'otherwise'>;

/** Reads the cases of `choose`. An `else` is optional, and must come last. */
const cases: Kind<Cases> = mapped(list(caseOrElse, 'case'), (read, value): Cases | null => {
  const last = read.at(-1);
  const whens = read.flatMap((one) => (one.kind === 'case' ? [one.case] : []));
  const early = read.slice(0, -1).find((one) => one.kind === 'else');
  if (whens.length === 0) return value.error('SUTRA.FLOWS.EMPTY', `${value.what} has no case with when`);
  if (early?.kind === 'else') {
    const message = `this else of ${value.what} is not its last case; write it once, at the end`;
    return value.invalid(message, early.place());
  }
  return { cases: whens, otherwise: last?.kind === 'else' ? last.steps : null };
});

export const choose = verb({
  verb: 'choose',
  about:
    'Runs the first of its cases that is true. If none is, it runs the steps of `else`, if there are any.',
  value: cases,
  options: {},
  build: (base, chosen) => ({ ...base, verb: 'choose', ...chosen }),
});

const branchForm = form({
  name: optional(name, 'A display name.'),
  steps: required(steps, 'The steps of the branch.'),
});

const branch: Kind<Branch> = {
  what: 'a list of steps, or a mapping of name and steps',
  schema: { anyOf: [steps.schema, branchForm.schema] },
  read: (value, reader) => {
    if (value.isList) {
      const inside = steps.read(value, reader);
      return inside === null ? null : { name: null, place: value.place, steps: inside };
    }
    if (!value.isMapping) return value.mustBe(branch.what);
    const values = branchForm.read(value, reader);
    return values === null ? null : { name: values.name, place: value.place, steps: values.steps };
  },
};

const branches = list(branch, 'branch', 2);

const branchesForm = form(
  {
    all: optional(branches, 'Branches that must all finish.'),
    any: optional(branches, 'Branches of which the first to finish cancels the others.'),
  },
  { oneOf: ['all', 'any'] },
);

type Branches = Pick<ParallelStep, 'until' | 'branches'>;

const branchesOrForm: Kind<Branches> = {
  what: 'a list of branches, or a mapping of all or any',
  schema: { anyOf: [branches.schema, branchesForm.schema] },
  read: (value, reader) => {
    if (value.isList) {
      const all = branches.read(value, reader);
      return all === null ? null : { until: 'all', branches: all };
    }
    if (!value.isMapping) return value.mustBe(branchesOrForm.what);
    const values = branchesForm.read(value, reader);
    if (values === null) return null;
    if (values.all !== null) return { until: 'all', branches: values.all };
    return values.any === null ? null : { until: 'any', branches: values.any };
  },
};

export const parallel = verb({
  verb: 'parallel',
  about: 'Runs several branches at the same time. With a plain list of branches, it waits for all of them.',
  value: branchesOrForm,
  options: {},
  build: (base, { until, branches: read }) => ({ ...base, verb: 'parallel', until, branches: read }),
});

const collect = mapped(entriesOf('a mapping of lists to variables', variable, variable), (entries, value) =>
  entries.length > 0
    ? entries.map(([to, from]) => ({ list: to, value: from }))
    : value.invalid(`${value.what} has no keys; name a list and a variable, as { results: result }`),
);

export const forEach = verb({
  verb: 'for-each',
  about: 'Runs its steps for each item of a list. The value names the variable that holds the item.',
  value: variable,
  options: {
    in: required(expression, 'FEEL that gives the list.'),
    'one-by-one': optional(
      flag,
      'Whether each iteration waits for the one before. Default: all run at once.',
    ),
    'at-once': optional(positiveInteger, 'How many iterations may run at the same time. Default: no limit.'),
    until: optional(
      expression,
      'Tested after each iteration. If it is true, the other iterations are cancelled.',
    ),
    collect: optional(
      collect,
      'Keeps values of the iterations. With `{ receipts: receipt }`, the variable `receipts` becomes a list of the `receipt` of each iteration.',
    ),
    steps: required(steps, 'The steps of one iteration.'),
  },
  build: (base, item, options, step) =>
    options['one-by-one'] === true && options['at-once'] !== null
      ? step.error(
          'SUTRA.FLOWS.VALUE_INVALID',
          'for-each has one-by-one and at-once, of which one excludes the other; keep one',
          options['at-once'].place(),
        )
      : {
          ...base,
          verb: 'for-each',
          item,
          collection: options.in,
          isParallel: options['one-by-one'] !== true,
          ...(options['at-once'] && { atOnce: options['at-once'] }),
          until: options.until,
          collect: options.collect ?? [],
          steps: options.steps,
        },
});

const limits = form(
  {
    while: optional(expression, 'Tested before each iteration. If it is false, the loop ends.'),
    until: optional(expression, 'Tested after each iteration. If it is true, the loop ends.'),
    'at-most': optional(
      positiveInteger,
      'The greatest number of iterations. If the condition asks for more, the step throws SUTRA.REPEAT.AT_MOST.',
    ),
  },
  { anyOf: ['while', 'until', 'at-most'], exclusive: [['while', 'until']] },
);

export const repeat = verb({
  verb: 'repeat',
  about: 'Runs its steps repeatedly.',
  value: limits,
  options: { steps: required(steps, 'The steps of one iteration.') },
  build: (base, values, options): RepeatStep | null => {
    const kind = values.while === null ? 'until' : 'while';
    const expression = values.while ?? values.until;
    const atMost = values['at-most'];
    // The condition or the maximum was written, and has been reported as wrong.
    if (expression === null && atMost === null) return null;
    const condition = expression === null ? null : ({ kind, expression } as const);
    return { ...base, verb: 'repeat', condition, atMost, steps: options.steps };
  },
});

const nameOrNothing: Kind<Pick<Branch, 'name'>> = {
  what: 'a name, or nothing',
  schema: { anyOf: [name.schema, { enum: [true, null] }] },
  read: (value, reader) =>
    value.isNothing || (value.scalarKind === 'boolean' && value.written?.text === 'true')
      ? { name: null }
      : mapped(name, (written) => ({ name: written })).read(value, reader),
};

function bareVerb(word: 'break' | 'next' | 'rethrow', about: string): VerbRow {
  return verb({
    verb: word,
    about: `${about} It needs no value, but may have a name.`,
    value: nameOrNothing,
    options: {},
    build: (base, value) => ({ ...base, verb: word, name: value.name ?? base.name }),
  });
}

export const breakVerb = bareVerb(
  'break',
  'Leaves the innermost loop, which must be a `repeat` or have `one-by-one: true`.',
);
export const next = bareVerb('next', 'Ends this iteration of the innermost loop.');
export const rethrow = bareVerb('rethrow', 'Inside an `on-error`, throws the caught error again.');
