/** Writes XML. */
export const escaped = (text) => String(text).replace(/[&<>"\n]/g, (mark) => `&#${mark.charCodeAt(0)};`);

/** Leaves out attributes that are undefined, and children that are falsy. Children may be nested in lists. */
export function tag(name, attributes = {}, ...children) {
  const written = Object.entries(attributes)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => ` ${key}="${escaped(value)}"`);
  return `<${name}${written.join('')}>${children.flat(Infinity).filter(Boolean).join('')}</${name}>`;
}

export const MADE_FOR_CAMUNDA8 = {
  'xmlns:modeler': 'http://camunda.org/schema/modeler/1.0',
  'modeler:executionPlatform': 'Camunda Cloud',
  'modeler:executionPlatformVersion': '8.8.0',
};
