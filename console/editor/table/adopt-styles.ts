/**
 * dmn-js edits cells with CodeMirror, which adds a `style` element that the console's content policy forbids. In a shadow root it
 * constructs a style sheet instead, which the policy allows. So it is given such a root, and the page adopts the sheet.
 */
import { StyleModule } from 'style-mod';

const mount = StyleModule.mount.bind(StyleModule);
const shadowRoot = document.createElement('div').attachShadow({ mode: 'open' });

export function adoptCodeMirrorStyles(): void {
  StyleModule.mount = (_root, modules) => {
    mount(shadowRoot, modules);
    for (const sheet of shadowRoot.adoptedStyleSheets)
      if (!document.adoptedStyleSheets.includes(sheet)) document.adoptedStyleSheets.push(sheet);
  };
}
