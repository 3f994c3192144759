/**
 * Divides a graph into rows, each of which is drawn as one straight line.
 *
 * A row follows the first edge of each node, until it ends or meets a node that has a row already. Every other edge begins a new
 * row. The branches of a row are visited from right to left, so an inner block comes before the branches that go around it.
 */
import { InvariantError } from '../../../../base/invariant-error.ts';
import { groupBy, hasChild, type Graph, type GraphEdge, type GraphNode } from '../graph.ts';
import type { Drawing, Shape, Size } from './drawing.ts';
import { figureOf, type Figure } from './figure.ts';
import { outerText } from './text.ts';

/** A figure in a row. The layout sets its position. */
export interface Cell extends Figure {
  readonly row: Row;
  readonly incoming: Link[];
  readonly outgoing: Link[];
  x: number;
  y: number;
}

/** An edge between two cells. */
export interface Link {
  readonly edge: GraphEdge;
  readonly labelSize: Size;
  readonly source: Cell;
  /** The edge leaves this shape, which is that of the source or one of its boundary events. */
  readonly from: Shape;
  readonly target: Cell;
  /** The edge runs along this row. */
  readonly row: Row;
  /** The edge goes down from its source, and begins the row. */
  readonly isBranch: boolean;
  /** The edge ends the row, at a cell that was reached before. */
  readonly isMerge: boolean;
}

export interface Row {
  /** A branch without steps has no cells. */
  readonly cells: Cell[];
  readonly links: Link[];
  y: number;
}

type Exit = Pick<Link, 'edge' | 'source' | 'from'>;

export class Rows {
  /** The rows from top to bottom. */
  readonly rows: Row[] = [];
  /** The cells in postorder: each comes after those to which it leads, except where an edge loops back. */
  readonly finished: Cell[] = [];
  readonly #cells = new Map<string, Cell>();
  readonly #nodes: ReadonlyMap<string, GraphNode>;
  readonly #events: ReadonlyMap<string | null, readonly GraphNode[]>;
  readonly #incoming: ReadonlyMap<string, readonly GraphEdge[]>;
  readonly #outgoing: ReadonlyMap<string, readonly GraphEdge[]>;
  readonly #draw: (inner: Graph) => Drawing;

  /** @param draw lays out the inside of a sub-process */
  constructor({ nodes, edges }: Graph, draw: (inner: Graph) => Drawing) {
    this.#draw = draw;
    this.#nodes = new Map(nodes.map((node) => [node.id, node]));
    this.#events = groupBy(nodes, ({ hostId }) => hostId);
    this.#incoming = groupBy(edges, ({ targetId }) => targetId);
    this.#outgoing = groupBy(edges, ({ sourceId }) => sourceId);
    const free = nodes.filter(({ hostId }) => hostId === null);
    const starts = free.filter(({ id }) => !this.#incoming.has(id) && this.#outgoing.has(id));
    for (const { id } of [...starts, ...free]) if (!this.#cells.has(id)) this.#addRow(id, null);
  }

  #addRow(firstId: string, branch: Exit | null): void {
    const row: Row = { cells: [], links: [], y: 0 };
    this.rows.push(row);
    let exit = branch;
    do {
      const id = exit?.edge.targetId ?? firstId;
      const known = this.#cells.get(id);
      const target = known ?? this.#addCell(id, row);
      if (exit !== null)
        connect({
          ...exit,
          labelSize: outerText(exit.edge.label),
          target,
          row,
          isBranch: exit === branch,
          isMerge: known !== undefined,
        });
      exit = known === undefined ? (this.#exits(target, target.shape)[0] ?? null) : null;
    } while (exit !== null);
    for (const cell of row.cells.toReversed()) {
      const handlers = cell.events.toReversed().flatMap((event) => this.#exits(cell, event));
      for (const each of [...this.#exits(cell, cell.shape).slice(1), ...handlers])
        this.#addRow(each.edge.targetId, each);
      this.finished.push(cell);
    }
  }

  #exits(source: Cell, from: Shape): readonly Exit[] {
    return (this.#outgoing.get(from.node.id) ?? []).map((edge) => ({ edge, source, from }));
  }

  #addCell(id: string, row: Row): Cell {
    const node = this.#nodes.get(id);
    if (node === undefined) throw new InvariantError(`an edge leads to ${id}, which is not in its graph`);
    const outgoing = this.#outgoing.get(id) ?? [];
    const isUndo = (event: GraphNode): number => Number(hasChild(event, 'compensateEventDefinition'));
    const figure = figureOf(node, {
      // The rightmost event has the top row. An undo step stands right below its event, so it needs the bottom row.
      events: (this.#events.get(id) ?? []).toSorted((one, other) => isUndo(one) - isUndo(other)).toReversed(),
      content: node.inner === null || node.isCollapsed ? null : this.#draw(node.inner),
      isJunction: outgoing.length > 1 || (this.#incoming.get(id) ?? []).length > 1,
      arrowLabelHeight: outerText(outgoing[0]?.label ?? '').height,
    });
    const cell: Cell = { ...figure, row, incoming: [], outgoing: [], x: 0, y: 0 };
    this.#cells.set(id, cell);
    row.cells.push(cell);
    return cell;
  }
}

function connect(link: Link): void {
  link.row.links.push(link);
  link.source.outgoing.push(link);
  link.target.incoming.push(link);
}
