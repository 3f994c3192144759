// These libraries ship no types, so this file declares the parts that the editor uses.
declare module 'bpmn-js-properties-panel' {
  export const BpmnPropertiesPanelModule: Record<string, never>;
  export const BpmnPropertiesProviderModule: Record<string, never>;
}

declare module '@bpmn-io/properties-panel' {
  export const Group: unknown;
  export function useLayoutState(path: readonly string[]): [unknown, (value: unknown) => void];
}
