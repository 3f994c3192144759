/** Makes slips in the structure of a model: it drops a join, an end or a `continue`, swaps two cases, or reuses an output. */
import { isMap, isScalar, parseDocument, visit } from 'yaml';
import { attributeOf } from '../../../../definitions/data/xml/document.ts';
import { readXml } from '../../../../definitions/data/xml/read-xml.ts';
import type { Range, Spots } from './spots.ts';

export interface Change {
  readonly kind: string;
  readonly meant: string;
  /** The first edit is where the author slipped. Edits do not overlap. */
  readonly edits: readonly (Range & { readonly written: string })[];
}

const dropped = ({ from, to }: Range, written = '') => ({ from, to, written });
const exchanged = (text: string, one: Range, other: Range) => [
  dropped(one, text.slice(other.from, other.to)),
  dropped(other, text.slice(one.from, one.to)),
];
const pairsOf = (items) => items.flatMap((one, index) => items.slice(index + 1).map((other) => [one, other]));

/** A flow has no join that could be dropped. */
export function changesOfFlow(text: string): Change[] {
  const changes: Change[] = [];
  const rangeOf = ({ range: [from, to] }) => ({ from, to: text.slice(0, to).trimEnd().length });
  visit(parseDocument(text), {
    Seq(_, { items }) {
      for (const item of items) {
        if (isScalar(item) ? item.value !== 'end' : !isMap(item) || !item.has('end')) continue;
        const { from, to } = rangeOf(item);
        const edit = dropped({ from: text.lastIndexOf('-', from), to }, items.length === 1 ? '  []' : '');
        changes.push({ kind: 'dropped end', meant: isMap(item) ? item.get('end') : 'end', edits: [edit] });
      }
      for (const cases of pairsOf(items.filter((item) => isMap(item) && item.has('when')))) {
        const conditions = cases.map((each) => each.get('when', true));
        const meant = conditions[0].value.replace(/^=/, '');
        changes.push(
          { kind: 'swapped cases', meant, edits: exchanged(text, ...cases.map(rangeOf)) },
          { kind: 'swapped conditions', meant, edits: exchanged(text, ...conditions.map(rangeOf)) },
        );
      }
    },
    Pair(_, { key, value }) {
      if (key.value !== 'continue' || value.value !== true) return;
      const edit = dropped({ from: key.range[0], to: value.range[1] });
      changes.push({ kind: 'dropped continue', meant: 'continue', edits: [edit] });
    },
  });
  return changes;
}

export function changesOfBpmn(text: string): Change[] {
  const elements = elementsOf(text);
  const named = (name: string) => elements.filter(({ localName }) => localName === name);
  const flowsWith = (end: string, { id }) => named('sequenceFlow').filter((flow) => flow.get(end) === id);
  // A modeler removes the references to an element with it.
  const removed = (gone) => [
    ...gone.map((element) => dropped(element)),
    ...[...named('incoming'), ...named('outgoing')]
      .filter((each) => gone.some(({ id }) => id === each.text.trim()))
      .filter((each) => !gone.some(({ from, to }) => from <= each.from && each.to <= to))
      .map((each) => dropped(each)),
  ];
  // An end without a name is one that a flow's author does not write either.
  const ends = named('endEvent')
    .filter((end) => end.get('name') !== null)
    .filter(
      ({ children }) => !children.some(({ localName }) => /^(?:error|escalation|compensate)/.test(localName)),
    )
    .filter((end) => flowsWith('targetRef', end).every((flow) => !text.includes(`default="${flow.id}"`)))
    .map((end) => ({
      kind: 'dropped end',
      meant: end.get('name'),
      edits: removed([end, ...flowsWith('targetRef', end)]),
    }));
  const joins = [...named('parallelGateway'), ...named('inclusiveGateway')].flatMap((join) => {
    const [into, [out, other]] = [flowsWith('targetRef', join), flowsWith('sourceRef', join)];
    if (into.length < 2 || out === undefined || other !== undefined) return [];
    const redirected = into.map((flow) => dropped(flow.rangeOf('targetRef'), out.get('targetRef')));
    return { kind: 'dropped join', meant: join.id, edits: [...removed([join, out]), ...redirected] };
  });
  const continues = [...text.matchAll(/(?:cancelActivity|isInterrupting)="false"/g)].map(
    ({ 0: found, index }) => ({
      kind: 'dropped continue',
      meant: 'continue',
      edits: [dropped({ from: index, to: index + found.length })],
    }),
  );
  const conditionOf = (flow) =>
    named('conditionExpression').find(({ from }) => flow.from < from && from < flow.to);
  const swaps = named('exclusiveGateway')
    .flatMap((gateway) => pairsOf(flowsWith('sourceRef', gateway).filter(conditionOf)))
    .flatMap((cases) => {
      const conditions = exchanged(text, ...cases.map(conditionOf));
      const targets = exchanged(text, ...cases.map((flow) => flow.rangeOf('targetRef')));
      const meant = conditionOf(cases[0]).text.trim().replace(/^=/, '');
      return [
        { kind: 'swapped cases', meant, edits: [...conditions, ...targets] },
        { kind: 'swapped conditions', meant, edits: conditions },
      ];
    });
  return [...ends, ...joins, ...continues, ...swaps];
}

function elementsOf(text: string) {
  const all = (element) => [element, ...element.children.flatMap(all)];
  const { root } = readXml({ path: 'model.bpmn', content: Buffer.from(text) }).document;
  return all(root).map((element) => {
    const { offset: from, localName, children } = element;
    const [tag, name] = /^<([\w:]+)(?:[^">]|"[^"]*")*>/.exec(text.slice(from));
    const to = tag.endsWith('/>') ? from + tag.length : text.indexOf(`</${name}>`, from) + name.length + 3;
    const get = (attribute: string) => attributeOf(element, attribute);
    const rangeOf = (attribute: string) => {
      const start = from + tag.indexOf(`${attribute}="`) + attribute.length + 2;
      return { from: start, to: text.indexOf('"', start) };
    };
    return { localName, children, text: element.text, id: get('id'), from, to, get, rangeOf };
  });
}

/** Gives an output the name of an earlier one. Its reads get that name too, as they would from an author who chose it. */
export function reusedOutputs(text: string, { entries, texts }: Spots): Change[] {
  const isOutput = ({ from, to }: Range) => /^(?:output:|<[\w:]*output\b)/.test(text.slice(from, to));
  const names = [...new Set(entries.filter(isOutput).map(({ name }) => name))].filter(Boolean);
  return pairsOf(names).map(([earlier, name]) => {
    const uses = texts
      .filter(({ role }) => role === 'variable' || role === 'expression')
      .flatMap(({ from, to }) =>
        [...text.slice(from, to).matchAll(/("|&quot;).*?\1|(?<![\w.-])\w+(?![\w:-])/g)]
          .filter(([word]) => word === name)
          .map(({ index }) => dropped({ from: from + index, to: from + index + name.length }, earlier)),
      );
    const first = uses.find((use) =>
      entries.some((each) => isOutput(each) && each.from <= use.from && use.to <= each.to),
    );
    return {
      kind: 'reused output',
      meant: `${name} as ${earlier}`,
      edits: [first, ...uses.filter((use) => use !== first)],
    };
  });
}
