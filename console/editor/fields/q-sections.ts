import type { QAttribute, QElement } from '../../../base/operate/editor.ts';
/** Generates the panel's sections from the table of `q:` elements. */
import { capitalized } from '../../../base/quote-text.ts';
import { nodesIn, stringIn, tagOf, type ModdleNode } from '../moddle.ts';
import { fieldOf, type Field, type Section } from './section.ts';
import { listSlot, propertySlot, valuesOf, type ChildSlot, type Slot } from './slot.ts';
import { labelOf, WORDS, wordsOf } from './words.ts';

interface Place {
  readonly table: readonly QElement[];
  /** The name of the BPMN element that has the settings. */
  readonly owner: string;
  readonly parent: Slot;
  readonly idPrefix: string;
}

/** @param node a BPMN element, an event definition or a loop */
export function qSections(table: readonly QElement[], node: ModdleNode, slot: Slot): readonly Section[] {
  const owner = tagOf(node);
  const parent = propertySlot(slot, 'extensionElements', 'bpmn:ExtensionElements');
  const order = [...Object.keys(WORDS), ...table.map(({ name }) => name)];
  const isSet = (row: QElement): boolean => valuesOf(parent, typeOf(row)).length > 0;
  // The event itself offers the settings of its message or signal.
  const offersNew = !/^(?:message|signal)EventDefinition$/.test(owner);
  const sections = table
    .filter((row) => fits(row, node) && (offersNew || isSet(row)))
    .toSorted((one, other) => order.indexOf(one.name) - order.indexOf(other.name))
    .map((row) => sectionOf(row, { table, owner, parent, idPrefix: '' }));
  const leftOver = table.filter((row) => !fits(row, node) && isSet(row));
  return [...leftOverSections(leftOver, slot, parent), ...sections];
}

function fits({ name, owners }: QElement, node: ModdleNode): boolean {
  if (owners?.includes(tagOf(node)) === false) return false;
  const { needs } = wordsOf(name);
  if (needs === undefined || !node.$instanceOf('bpmn:Event')) return true;
  const definitions = [...nodesIn(node, 'eventDefinitions'), ...nodesIn(node, 'eventDefinitionRef')];
  return definitions.some((definition) => tagOf(definition).startsWith(needs));
}

/** A change of type keeps every setting. Lint marks those that the new type cannot have, and the author decides. */
function leftOverSections(rows: readonly QElement[], owner: Slot, extensions: Slot): readonly Section[] {
  // These types have the attribute too, but call nothing. BPMN's own values for it begin with ##.
  const hasCall =
    /(?:User|Send|Receive)Task$/.test(owner.get()?.$type ?? '') &&
    /^[^#]/.test(stringIn(owner.get(), 'implementation'));
  const labels = [...(hasCall ? ['Call'] : []), ...rows.map(({ name }) => wordsOf(name).label)];
  if (labels.length === 0) return [];
  const types = rows.map(typeOf);
  const remove = (): void => {
    if (hasCall) owner.update({ implementation: undefined });
    extensions.update({
      values: nodesIn(extensions.get(), 'values').filter(({ $type }) => !types.includes($type)),
    });
  };
  const hint = `This type cannot have: ${labels.join(', ')}. Change the type, or remove them.`;
  return [
    {
      id: 'left-over',
      label: 'Settings of another type',
      hint,
      actions: [['Remove these settings', remove]],
    },
  ];
}

function sectionOf(row: QElement, place: Place): Section {
  const { label, hint, usualOn } = wordsOf(row.name);
  const id = place.idPrefix + row.name;
  const head = { id, label, hint, isRare: usualOn?.test(place.owner) !== true };
  const nodes = valuesOf(place.parent, typeOf(row));
  if (row.repeatableOn !== 'all' && !row.repeatableOn.includes(place.owner) && nodes.length < 2) {
    const isMark = row.attributes.length === 0 && childrenOf(row, place).length === 0;
    const switchLabel = wordsOf(row.name).switch ?? (isMark ? label : null);
    const slot = listSlot(place.parent, typeOf(row), 0, switchLabel !== null);
    const { fields, sections } = contentOf(row, place, slot, `${id}-0`);
    return {
      ...head,
      sections,
      fields: switchLabel === null ? fields : [switchOf(`${id}-0`, switchLabel, slot), ...fields],
    };
  }
  const slotAt = (index: number): ChildSlot => listSlot(place.parent, typeOf(row), index, true);
  return {
    ...head,
    hint: nodes.length === 0 ? hint : undefined,
    sections: nodes.map((node, index) => ({
      id: `${id}-${index}`,
      label: stringIn(node, row.attributes[0]?.name ?? '') || `row ${index + 1}`,
      remove: slotAt(index).remove,
      ...contentOf(row, place, slotAt(index), `${id}-${index}`),
    })),
    actions: [[`Add ${label.toLowerCase()}`, () => slotAt(Infinity).update({})]],
  };
}

function contentOf(
  row: QElement,
  place: Place,
  slot: Slot,
  id: string,
): { fields: readonly Field[]; sections: readonly Section[] } {
  const worded = Object.keys(wordsOf(row.name).attributes ?? {});
  const order = [
    ...row.attributes.filter(({ isRequired }) => isRequired).map(({ name }) => name),
    ...worded,
    ...row.attributes.map(({ name }) => name),
  ];
  const fields = row.attributes
    .filter(
      ({ name, owners }) => owners?.includes(place.owner) !== false || stringIn(slot.get(), name) !== '',
    )
    .toSorted((one, other) => order.indexOf(one.name) - order.indexOf(other.name))
    .map((attribute) => attributeField(row, attribute, slot, id));
  const sections = childrenOf(row, place).map((child) => ({
    ...sectionOf(child, { ...place, parent: slot, idPrefix: `${id}-` }),
    isRare: fields.length > 0,
  }));
  return { fields, sections };
}

function attributeField(
  row: QElement,
  { name, kind, isRequired, choices }: QAttribute,
  slot: Slot,
  id: string,
): Field {
  const { attributes } = wordsOf(row.name);
  return fieldOf(`${id}-${name}`, slot, name, {
    label: labelOf(name),
    kind,
    isRare: !isRequired && attributes !== undefined && attributes[name] === undefined,
    ...(choices && { options: choices.map((choice) => [choice, choice] as const) }),
    ...(kind === 'channel' && { offers: 'outgoing' }),
    ...attributes?.[name],
  });
}

function switchOf(id: string, label: string, slot: ChildSlot): Field {
  const set = (value: string): void => (value === '' ? slot.remove() : slot.update({}));
  return { id, label, kind: 'switch', value: slot.get() === undefined ? '' : 'true', set };
}

function childrenOf({ name }: QElement, { table }: Place): readonly QElement[] {
  return table.filter(({ parents }) => parents.includes(name));
}

function typeOf({ name }: QElement): string {
  return `q:${capitalized(name)}`;
}
