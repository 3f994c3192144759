/** Small packages for the tests of messages. */
export const xsd = (inside, namespace = 'urn:shop', more = '') =>
  `<xs:schema xmlns:xs="http://www.w3.org/2001/XMLSchema" xmlns="${namespace}" targetNamespace="${namespace}" elementFormDefault="qualified" ${more}>${inside}</xs:schema>`;

export const ORDER = xsd(`<xs:element name="Order"><xs:complexType><xs:sequence>
  <xs:element name="Id" type="xs:string"/>
  <xs:element name="Card" minOccurs="0"><xs:simpleType><xs:restriction base="xs:string"><xs:pattern value="[0-9]+"/></xs:restriction></xs:simpleType></xs:element>
  <xs:element name="Amount" type="xs:decimal"/>
  <xs:element name="Line" type="xs:int" minOccurs="0" maxOccurs="unbounded"/>
  </xs:sequence><xs:attribute name="rush" type="xs:boolean"/></xs:complexType></xs:element>
  <xs:element name="Paid"><xs:complexType><xs:sequence><xs:element name="Id" type="xs:string"/><xs:element name="Amount" type="xs:decimal"/></xs:sequence></xs:complexType></xs:element>`);

/** Tests the payload's `Amount`. @param inputs its input data, which the original format does without */
export const limitsDmn = (
  inputs = true,
) => `<definitions xmlns="https://www.omg.org/spec/DMN/20230324/MODEL/" xmlns:a="urn:sutra:dmn:annotations" ${inputs ? 'name="limits"' : ''} namespace="urn:limits">
  ${inputs ? '<inputData id="amount" name="Amount"/>' : ''}
  <decision id="limits" name="limits">${inputs ? '<informationRequirement><requiredInput href="#amount"/></informationRequirement>' : ''}
  <decisionTable hitPolicy="COLLECT"><input><inputExpression><text>Amount</text></inputExpression></input>
  <output name="reason" a:code="TOO_HIGH"/><output name="note" a:severity="warning"/>
  <rule><inputEntry><text>&gt; 1000</text></inputEntry><outputEntry><text>"AM02"</text></outputEntry><outputEntry><text>null</text></outputEntry></rule>
  <rule><inputEntry><text>[100..1000]</text></inputEntry><outputEntry><text>null</text></outputEntry><outputEntry><text>"large"</text></outputEntry></rule>
  </decisionTable></decision></definitions>`;

/** A process whose elements, given as `[id, xml]`, follow one another. */
export function bpmn(id, elements, before = '') {
  const flows = elements
    .slice(1)
    .map(
      ([to], index) => `<sequenceFlow id="to-${to}" sourceRef="${elements[index][0]}" targetRef="${to}"/>`,
    );
  return `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" id="d" targetNamespace="urn:t">
    <process id="${id}" isExecutable="true">${before}${elements.map(([, xml]) => xml).join('')}${flows.join('')}</process></definitions>`;
}

export const node = (kind, id, extensions = '', attributes = '', inside = '') => [
  id,
  `<${kind} id="${id}" ${attributes}><extensionElements>${extensions}</extensionElements>${inside}</${kind}>`,
];

export const original = (files) => ({
  ...files,
  'package.yaml': `${files['package.yaml']}\nengine: { minContract: 1 }`,
});
