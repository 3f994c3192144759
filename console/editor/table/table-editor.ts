/** Wraps the modeler of dmn-js, for one version of one file. It shows one decision at a time. */
import type CommandStack from 'diagram-js/lib/command/CommandStack';
import Modeler from 'dmn-js/lib/Modeler';
import type { ModelFinding, TableCell } from '../../../base/operate/editor.ts';
import type { Options } from '../../components/fields.tsx';
import type { PlacedFinding } from '../fields/place-finding.ts';
import type { Content } from '../file-session.ts';
import { leaveAndReturn } from '../leave-field.ts';
import { nodesIn, stringIn, type ModdleNode } from '../moddle.ts';
import { adoptCodeMirrorStyles } from './adopt-styles.ts';
import { inTableWords } from './table-words.ts';

/** The requirements follow the columns when the file is saved, so their diagram is not offered. */
const WITHOUT_DIAGRAM = { additionalModules: [{ viewDrd: ['value', null] }] };

export class TableEditor implements Content {
  readonly #container: HTMLElement;
  readonly #modeler: Modeler<ModdleNode>;
  readonly #listening = new AbortController();

  constructor(container: HTMLElement, onEdit: () => void) {
    adoptCodeMirrorStyles();
    this.#container = container;
    this.#modeler = new Modeler({
      container,
      common: { debounceInput: false },
      decisionTable: WITHOUT_DIAGRAM,
      literalExpression: WITHOUT_DIAGRAM,
    });
    this.#modeler.on('viewer.created', ({ viewer }) => viewer.on('commandStack.changed', onEdit));
    // A click in a menu of dmn-js focuses the page's `main`. dmn-js would take that for leaving the menu, and close it before the click ends.
    const hideOuterFocus = (event: FocusEvent): void => {
      if (event.target instanceof Node && event.target.contains(container)) event.stopPropagation();
    };
    addEventListener('focusin', hideOuterFocus, { capture: true, signal: this.#listening.signal });
  }

  async open(xml: string): Promise<void> {
    await this.#modeler.importXML(xml, { open: false });
    // dmn-js fails on a cell without a text, which DMN allows.
    for (const rule of this.#decisions.flatMap((decision) => nodesIn(logicOf(decision), 'rule')))
      for (const entry of nodesIn(rule, 'inputEntry'))
        Object.assign(entry, { text: stringIn(entry, 'text') });
    const firstTable = this.#decisions.findIndex((each) => logicOf(each)?.$type === 'dmn:DecisionTable');
    await this.show(firstTable < 0 ? Number(this.choices[0]?.[0]) : firstTable);
  }

  async text(): Promise<string> {
    return (await this.#modeler.saveXML({ format: true })).xml;
  }

  /** A FEEL cell hands over each key at once, and would close if it lost the focus. Other fields may wait until they are left. */
  finishTyping(): void {
    if (!document.activeElement?.closest('.cm-editor')) leaveAndReturn();
  }

  get commands(): CommandStack | undefined {
    return this.#modeler.getActiveViewer()?.get('commandStack');
  }

  get #decisions(): readonly ModdleNode[] {
    return nodesIn(this.#modeler.getDefinitions(), 'drgElement').filter(
      ({ $type }) => $type === 'dmn:Decision',
    );
  }

  /** The decisions that dmn-js can show, by their index. */
  get choices(): Options {
    const editable = new Set(this.#modeler.getViews().map(({ element }) => element));
    return this.#decisions.flatMap((decision, index) =>
      editable.has(decision) ? [[String(index), stringIn(decision, 'name')] as const] : [],
    );
  }

  get shownDecision(): number {
    return this.#decisions.findIndex((each) => each === this.#modeler.getActiveView()?.element);
  }

  get showsTable(): boolean {
    return this.#modeler.getActiveView()?.type === 'decisionTable';
  }

  async show(index: number): Promise<void> {
    const decision = this.#decisions[index];
    const view = this.#modeler.getViews().find(({ element }) => element === decision);
    if (view !== undefined && index !== this.shownDecision) await this.#modeler.open(view);
  }

  place(finding: ModelFinding): PlacedFinding | undefined {
    const { cell } = finding;
    const decision = cell && this.#decisions[cell.decision];
    if (!decision) return undefined;
    const trail = [stringIn(decision, 'name')];
    if (cell.rule !== null) trail.push(`Rule ${cell.rule + 1}`);
    if (cell.column !== null) trail.push(columnLabel(logicOf(decision), cell.column));
    return { ...finding, message: inTableWords(finding), trail };
  }

  /** dmn-js rewrites the classes of its cells, so the marks are attributes. */
  mark(findings: readonly PlacedFinding[]): void {
    for (const marked of this.#container.querySelectorAll('[data-finding]')) {
      marked.removeAttribute('data-finding');
      marked.removeAttribute('title');
    }
    for (const [element, own] of Map.groupBy(findings, ({ cell }) => cell && this.#elementOf(cell))) {
      element?.setAttribute(
        'data-finding',
        own.some(({ severity }) => severity === 'error') ? 'error' : 'warning',
      );
      element?.setAttribute('title', own.map(({ message }) => message).join('\n'));
    }
  }

  markMatches(ruleNumbers: readonly number[]): void {
    for (const [index, row] of this.#rows.entries())
      row.toggleAttribute('data-matches', ruleNumbers.includes(index + 1));
  }

  async reveal(cell: TableCell): Promise<void> {
    await this.show(cell.decision);
    const element = this.#elementOf(cell);
    element?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    if (element?.localName === 'th') element.dispatchEvent(new MouseEvent('dblclick', { bubbles: true }));
    else element?.querySelector<HTMLElement>('[contenteditable]')?.focus();
  }

  get #rows(): NodeListOf<Element> {
    return this.#container.querySelectorAll('.tjs-table > tbody > tr');
  }

  #elementOf({ decision, rule, column }: TableCell): Element | null {
    if (decision !== this.shownDecision) return null;
    const row = rule === null ? this.#container.querySelector('.tjs-table > thead') : this.#rows[rule];
    if (column === null) return row?.querySelector('.rule-index') ?? null;
    return row?.querySelectorAll('.input-cell:not(.create-inputs), .output-cell')[column] ?? null;
  }

  destroy(): void {
    this.#listening.abort();
    this.#modeler.destroy();
  }
}

function logicOf(decision: ModdleNode): ModdleNode | undefined {
  return nodesIn(decision, 'decisionLogic')[0];
}

function columnLabel(table: ModdleNode | undefined, index: number): string {
  const column = [...nodesIn(table, 'input'), ...nodesIn(table, 'output')][index];
  const expression = stringIn(nodesIn(column, 'inputExpression')[0], 'text');
  return stringIn(column, 'label') || stringIn(column, 'name') || expression || `Column ${index + 1}`;
}
