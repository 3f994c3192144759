/** A package with schemas, forms and a decision, into which tests put their own flows. */
import type { PackageFile } from '../../../definitions/data/package-file.ts';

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

/** The steps follow a start message in the variable `payout`. JSON is YAML too, so every file can be given as a value. */
export function typedPackage(steps, more = {}, settings: object = { edition: 4 }): PackageFile[] {
  const files = {
    ...fixed,
    'package.yaml': { labels: { tenant: 'acme', module: 'pay', version: '1' }, ...settings },
    'flows/pay.yaml': { steps: [{ start: 'payouts', variable: 'payout' }, ...steps] },
    ...more,
  };
  return Object.entries(files).map(([path, value]) => ({
    path,
    content: Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)),
  }));
}
