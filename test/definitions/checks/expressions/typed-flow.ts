/** A package with schemas, forms and a decision, into which tests put their own flows. */
import type { PackageFile } from '../../../../definitions/data/package-file.ts';

const object = (properties, required = Object.keys(properties)) => ({
  type: 'object',
  properties,
  required,
  additionalProperties: false,
});
const [text, number, flag] = [{ type: 'string' }, { type: 'number' }, { type: 'boolean' }];

const fixed = {
  'channels.yaml': `channels:
  - { name: payouts, transport: http, bind: POST /channels/payouts, codec: 'urn:payout' }
  - { name: assess, transport: pull, codec: 'urn:risk' }
  - { name: transfer, transport: pull, codec: 'urn:receipt', task: { input: 'urn:transfer' } }
  - { name: notify, transport: pull }
`,
  'schemas/payout/default.json': object({
    amount: number,
    sellers: {
      type: 'array',
      items: object({ iban: text, share: number, note: { type: ['string', 'null'] } }, ['iban', 'share']),
    },
    buyer: { anyOf: [{ properties: { name: text } }, { type: 'null' }] },
  }),
  'schemas/risk/default.json': object({
    suspicious: flag,
    level: { enum: ['low', 'high'] },
    grade: { enum: [1, 2] },
  }),
  'schemas/receipt/default.json': object({ reference: text }),
  'schemas/transfer/default.json': object(
    { iban: text, amount: number, speed: { enum: ['slow', 'fast'] }, due: text, to: object({ name: text }) },
    ['iban', 'amount'],
  ),
  'forms/approval.json': object({ approved: flag }),
  'forms/review.form': {
    id: 'review',
    components: [
      { type: 'select', key: 'verdict', values: [{ value: 'pay' }, { value: 'hold' }] },
      { type: 'textfield', key: 'payout.remark' },
    ],
  },
  'rules/terms.dmn': `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="d" name="d" namespace="urn:d">
<decision id="terms" name="terms"><decisionTable><input><inputExpression><text>1</text></inputExpression></input><output name="tier"/><output name="days"/>
<rule><inputEntry><text>-</text></inputEntry><outputEntry><text>"gold"</text></outputEntry><outputEntry><text>30</text></outputEntry></rule>
</decisionTable></decision></definitions>`,
};

export const WITH_XSD = {
  'channels.yaml': `${fixed['channels.yaml']}  - { name: check, transport: pull, codec: 'urn:report' }`,
  'schemas/report/report.xsd': `<schema xmlns="http://www.w3.org/2001/XMLSchema" xmlns:r="urn:r" targetNamespace="urn:r">
<element name="Report" type="r:Report"/>
<complexType name="Report"><sequence>
  <element name="suspicious" type="boolean"/>
  <element name="level"><simpleType><restriction base="string"><enumeration value="low"/><enumeration value="high"/></restriction></simpleType></element>
  <element name="party" type="r:Party"/>
  <element name="extra"><complexType><sequence><any processContents="skip"/></sequence></complexType></element>
  <element name="part" type="r:Report" minOccurs="0" maxOccurs="unbounded"/>
</sequence></complexType>
<complexType name="Party"><sequence><element name="age" type="int"/></sequence></complexType>
<complexType name="Firm"><complexContent><extension base="r:Party"><sequence><element name="vat" type="string"/></sequence></extension></complexContent></complexType>
</schema>`,
};

/** This process writes a result into a data store, and reads a field of it back. */
export const STORING = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="urn:payouts"><process id="kept" isExecutable="true">
<dataStoreReference id="risks"><extensionElements><q:store key="=1"/></extensionElements></dataStoreReference>
<dataObject id="flag" name="flag"/>
<serviceTask id="put" implementation="channel:assess">
  <dataOutputAssociation><targetRef>risks</targetRef><assignment><from>={ suspicious: suspicious }</from><to>risks</to></assignment></dataOutputAssociation>
</serviceTask>
<sequenceFlow id="next" sourceRef="put" targetRef="get"/>
<serviceTask id="get">
  <ioSpecification><dataInput id="stored"/><inputSet/><outputSet/></ioSpecification>
  <dataInputAssociation><sourceRef>risks</sourceRef><targetRef>stored</targetRef></dataInputAssociation>
  <dataOutputAssociation><targetRef>flag</targetRef><assignment><from>=stored.«suspicious|suspicous»</from><to>flag</to></assignment></dataOutputAssociation>
</serviceTask></process></definitions>`;

/** The steps follow a start message in the variable `payout`. JSON is YAML too, so every file can be given as a value. */
export function typedPackage(steps, more = {}): PackageFile[] {
  const files = {
    ...fixed,
    'package.yaml': { labels: { tenant: 'acme', module: 'pay', version: '1' } },
    'flows/pay.yaml': { steps: [{ start: 'payouts', variable: 'payout' }, ...steps] },
    ...more,
  };
  return Object.entries(files).map(([path, value]) => ({
    path,
    content: Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)),
  }));
}
