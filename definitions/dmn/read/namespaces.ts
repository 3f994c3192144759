/** Lists the namespaces of DMN 1.1 to 1.5, and tells a misspelt DMN namespace from another vendor's. */

/** The namespaces are in the order of their versions. 1.1 and 1.3 have two each, because modelers wrote both. */
const MODEL_NAMESPACES: readonly string[] = [
  'http://www.omg.org/spec/DMN/20151101/dmn.xsd',
  'http://www.omg.org/spec/DMN/20151101/dmn11.xsd',
  'http://www.omg.org/spec/DMN/20180521/MODEL/',
  'https://www.omg.org/spec/DMN/20191111/MODEL/',
  'https://www.omg.org/spec/DMN/20191111/DMN13.xsd',
  'https://www.omg.org/spec/DMN/20211108/MODEL/',
  'https://www.omg.org/spec/DMN/20230324/MODEL/',
];

/** A file of an unsupported version is told to use this namespace. */
export const NEWEST_DMN_NAMESPACE = 'https://www.omg.org/spec/DMN/20230324/MODEL/';

/** These namespaces are for diagrams and types. They are recognised, but hold no decision logic. */
const OTHER_PARTS = /^https?:\/\/www\.omg\.org\/spec\/DMN\/\d{8}\/(?:DMNDI|DI|DC|FEEL)\/?$/;

const FEEL =
  /^(?:feel|(?:text|application)\/(?:x-)?feel|https?:\/\/www\.omg\.org\/spec\/(?:DMN\/\d{8}\/FEEL|FEEL(?:\/\d{8})?)\/?)$/i;

export function isDmnNamespace(namespace: string): boolean {
  return MODEL_NAMESPACES.includes(namespace);
}

/** Whether the namespace is an unsupported version or a misspelling of DMN's, whose elements must not be silently ignored. */
export function resemblesDmn(namespace: string): boolean {
  return (
    !isDmnNamespace(namespace) &&
    !OTHER_PARTS.test(namespace) &&
    /^https?:\/\/(?:www\.|schema\.)?omg\.org\/(?:spec\/)?dmn(?:\/|$)/i.test(namespace)
  );
}

/** Whether the URI names FEEL as an expression or type language. Each DMN version has its own URI for it. */
export function isFeel(uri: string): boolean {
  return FEEL.test(uri.trim());
}
