/** Builds the sections for BPMN's own settings, where the library's panel has no field or one without our help. */
import { nodesIn, stringIn, tagOf, type ModdleNode } from '../moddle.ts';
import { fillDecisionInputs } from './decision-inputs.ts';
import { fieldOf, type Field, type FieldWords, type Section } from './section.ts';
import { propertySlot, type Slot } from './slot.ts';

const EXPRESSION = 'bpmn:FormalExpression';

const SECTIONS: Readonly<Record<string, (slot: Slot) => Omit<Section, 'id'>>> = {
  serviceTask: (slot) => ({
    label: 'Call',
    fields: implementationFields(slot, { label: 'Channel', offers: 'called' }),
  }),
  businessRuleTask: (slot) => ({
    label: 'Call',
    fields: implementationFields(slot, {
      label: 'Decision',
      offers: 'decisions',
      afterChoice: (check) => fillDecisionInputs(slot, check),
    }),
  }),
  callActivity: (slot) => ({
    label: 'Call',
    fields: [fieldOf('calledElement', slot, 'calledElement', { label: 'Process', offers: 'processes' })],
  }),
  scriptTask: (slot) => ({
    label: 'Script',
    fields: [fieldOf('script', slot, 'script', { label: 'Expression', kind: 'script' })],
  }),
  sequenceFlow: (slot) => ({ label: 'Branch', fields: branchFields(slot) }),
  complexGateway: (slot) => ({
    label: 'Join',
    fields: [expressionField(slot, 'activationCondition', { label: 'Condition' })],
  }),
  conditionalEventDefinition: (slot) => ({
    label: 'Wait',
    fields: [expressionField(slot, 'condition', { label: 'Condition' })],
  }),
  timerEventDefinition: (slot) => ({
    label: 'Timer',
    hint: 'Fill in one of these. Begin an expression with =.',
    fields: [
      expressionField(slot, 'timeDuration', { label: 'After', kind: 'duration' }),
      expressionField(slot, 'timeDate', {
        label: 'At',
        kind: 'setting',
        hint: 'Such as 2030-01-31T09:00:00Z.',
      }),
      expressionField(slot, 'timeCycle', { label: 'Cycle', kind: 'setting', hint: 'Such as R3/PT1H.' }),
    ],
  }),
};

/** @param node a BPMN element or an event definition */
export function bpmnSections(node: ModdleNode, slot: Slot): readonly Section[] {
  const section = SECTIONS[tagOf(node)]?.(slot);
  return section === undefined ? [] : [{ id: tagOf(node), ...section }];
}

function implementationFields(slot: Slot, words: FieldWords): readonly Field[] {
  const chosen = fieldOf('implementation', slot, 'implementation', words);
  const other = {
    id: 'other-implementation',
    label: 'Other implementation',
    hint: 'Such as registered:check, or the name of a template.',
    isRare: true,
    value: chosen.value.startsWith(words.offers === 'called' ? 'channel:' : 'decision:') ? '' : chosen.value,
    set: chosen.set,
  };
  return [chosen, other];
}

function branchFields(slot: Slot): readonly Field[] {
  const condition = expressionField(slot, 'conditionExpression', {
    label: 'Condition',
    hint: 'Such as order.amount > 100.',
  });
  const [source] = nodesIn(slot.get(), 'sourceRef');
  const choosers = ['ExclusiveGateway', 'InclusiveGateway', 'ComplexGateway', 'Activity'];
  if (source === undefined || !choosers.some((type) => source.$instanceOf(`bpmn:${type}`)))
    return [condition];
  const isDefault: Field = {
    id: 'default',
    label: 'Default: take it if no condition holds',
    kind: 'switch',
    value: source['default'] === slot.get() ? 'true' : '',
    set: (value) => slot.change(source, { default: value === '' ? undefined : slot.get() }),
  };
  return [condition, isDefault];
}

/** `sutra convert` writes a flow's `set` as assignments, which the canvas does not show. */
export function assignmentSections(node: ModdleNode, slotOf: (node: ModdleNode) => Slot): readonly Section[] {
  const associations = [
    ...nodesIn(node, 'dataInputAssociations'),
    ...nodesIn(node, 'dataOutputAssociations'),
  ];
  const rows = associations.flatMap((association) =>
    nodesIn(association, 'assignment').map((assignment, _, all) => ({
      slot: slotOf(assignment),
      remove: () => slotOf(association).update({ assignment: all.filter((each) => each !== assignment) }),
    })),
  );
  const sections = rows.map(({ slot, remove }, index) => ({
    id: `assignment-${index}`,
    label: `row ${index + 1}`,
    remove,
    fields: [
      { ...expressionField(slot, 'to', { label: 'Variable', kind: 'text' }), id: `to-${index}` },
      { ...expressionField(slot, 'from', { label: 'Value', sees: 'after' }), id: `from-${index}` },
    ],
  }));
  // Lint does not number the assignments, so a finding in any `from` goes to the whole section.
  return rows.length === 0 ? [] : [{ id: 'from', label: 'Set', sections }];
}

export function loopSection(activity: Slot): Section {
  const slotFor = (kind: string): Slot =>
    propertySlot(activity, 'loopCharacteristics', `bpmn:${kind}LoopCharacteristics`, true);
  const [forEach, standard] = [slotFor('MultiInstance'), slotFor('Standard')];
  const kind = loopKindOf(forEach.get());
  const set = (next: string): void => {
    const isSequential = next === 'sequential';
    const replace = (loop?: ModdleNode): void => activity.update({ loopCharacteristics: loop });
    if (next === '') replace();
    else if (next === 'while') replace(activity.factory.create('bpmn:StandardLoopCharacteristics'));
    else if (kind === 'while')
      replace(activity.factory.create('bpmn:MultiInstanceLoopCharacteristics', { isSequential }));
    else forEach.update({ isSequential });
  };
  const options = [
    ['', 'Once'],
    ['sequential', 'For each item, one after another'],
    ['parallel', 'For each item, in parallel'],
    ['while', 'While a condition holds'],
  ] as const;
  const more = kind === '' ? [] : kind === 'while' ? whileFields(standard) : forEachFields(forEach);
  return {
    id: 'repeat',
    label: 'Loop',
    fields: [{ id: 'loop-kind', label: 'Run the step', options, value: kind, set }, ...more],
  };
}

function loopKindOf(loop: ModdleNode | undefined): string {
  if (loop === undefined) return '';
  if (tagOf(loop) === 'standardLoopCharacteristics') return 'while';
  return loop['isSequential'] === true ? 'sequential' : 'parallel';
}

function whileFields(loop: Slot): readonly Field[] {
  return [
    expressionField(loop, 'loopCondition', { label: 'While', sees: 'after' }),
    fieldOf('loopMaximum', loop, 'loopMaximum', { label: 'Most runs' }),
    {
      id: 'testBefore',
      label: 'Also check before the first run',
      kind: 'switch',
      value: stringIn(loop.get(), 'testBefore') === 'true' ? 'true' : '',
      set: (value) => loop.update({ testBefore: value !== '' }),
    },
  ];
}

function forEachFields(loop: Slot): readonly Field[] {
  return [
    expressionField(loop, 'loopCardinality', { label: 'Number of runs', isRare: true }),
    expressionField(loop, 'completionCondition', { label: 'Until', sees: 'after', isRare: true }),
  ];
}

function expressionField(slot: Slot, property: string, words: FieldWords): Field {
  return fieldOf(property, propertySlot(slot, property, EXPRESSION), 'body', {
    kind: 'expression',
    ...words,
  });
}
