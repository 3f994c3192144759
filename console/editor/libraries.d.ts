// These libraries ship no types, so this file declares the parts that the editor uses.
declare module 'bpmn-js-properties-panel' {
  export const BpmnPropertiesPanelModule: Record<string, never>;
  export const BpmnPropertiesProviderModule: Record<string, never>;
}

declare module '@bpmn-io/properties-panel' {
  export const Group: unknown;
  export function useLayoutState(path: readonly string[]): [unknown, (value: unknown) => void];
}

declare module 'dmn-js/lib/Modeler' {
  import type CommandStack from 'diagram-js/lib/command/CommandStack';

  export interface View<Node> {
    readonly element: Node;
    readonly type: string;
  }
  export interface Viewer {
    on(event: string, listener: () => void): void;
    get(service: 'commandStack'): CommandStack;
  }
  export default class Modeler<Node> {
    constructor(options: object);
    importXML(xml: string, options: { open: boolean }): Promise<unknown>;
    saveXML(options: { format: boolean }): Promise<{ xml: string }>;
    getDefinitions(): Node;
    getViews(): readonly View<Node>[];
    getActiveView(): View<Node> | undefined;
    getActiveViewer(): Viewer | undefined;
    open(view: View<Node>): Promise<unknown>;
    on(event: 'viewer.created', listener: (event: { viewer: Viewer }) => void): void;
    destroy(): void;
  }
}
