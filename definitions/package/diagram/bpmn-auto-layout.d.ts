/** The library has no types of its own. */
declare module 'bpmn-auto-layout' {
  /** Parses the text of a BPMN file, and returns it written anew with a diagram. */
  export function layoutProcess(xml: string): Promise<string>;
}
