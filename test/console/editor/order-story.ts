/** Draws an order process with every usual kind of step from an empty canvas, and runs it. The README's picture shows it. */
import assert from 'node:assert/strict';

const object = (properties) =>
  JSON.stringify({ type: 'object', required: Object.keys(properties), properties });

/** This story is about the process, so the package begins with its schema, form and decision. */
export const SHOP = {
  'package.yaml': "labels: { tenant: main, module: shop, version: '1.0.0' }\n",
  'schemas/order/default.json': object({
    id: { type: 'string' },
    amount: { type: 'number', examples: [250] },
    items: { type: 'array', items: { type: 'string' }, examples: [['tea', 'cup']] },
  }),
  'channels.yaml':
    '# The shop posts here.\nchannels:\n  - { name: orders, transport: http, codec: "urn:order", ack-mode: on-persist } # checked\n',
  'forms/review.json': object({ note: { type: 'string', title: 'Note' } }),
  'rules/risk.dmn': `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="rules" name="rules" namespace="urn:shop">
  <inputData id="amount" name="amount"><variable name="amount" typeRef="number"/></inputData>
  <decision id="risk" name="risk"><variable name="risk" typeRef="string"/>
    <informationRequirement><requiredInput href="#amount"/></informationRequirement>
    <literalExpression><text>if amount > 100 then "high" else "low"</text></literalExpression>
  </decision>
</definitions>`,
};

async function newProcess(author, id) {
  await author.page
    .getByRole('region', { name: 'shop' })
    .getByRole('button', { name: 'New process' })
    .click();
  await author.page.getByRole('dialog').getByLabel('Id').fill(id);
  await author.confirm('Draw');
  await author.see('Drag a start event');
}

export async function drawCalledProcess(author) {
  const { place, connect, fill } = author;
  await newProcess(author, 'label');
  const start = await place('start-event', [200, 220], '');
  const compute = await place('task', [400, 220], 'Write the label', 'Compute a value');
  await fill('Script', { Expression: '"parcel " + id' });
  await fill('Output', { Variable: 'text' });
  const end = await place('end-event', [620, 220], '');
  await connect(start, compute);
  await connect(compute, end);
  await author.save();
  await author.see('Saved and deployed');
  await author.page.getByRole('link', { name: 'shop' }).click();
}

/** Returns the id of the task that charges the card. */
export async function drawOrder(author) {
  const { page, place, connect, select, fill, field, addRow, addChannel, findings } = author;
  const WORKER = 'Call a worker or a service';
  await newProcess(author, 'order');

  const start = await place('start-event', [180, 220], 'Order placed', 'Start on a message');
  await field('Message', 'Channel').selectOption('orders');
  await fill('Message', { Variable: 'order' });
  await addRow('Correlation key', { Name: 'order-id', Value: 'order.id' });

  const charge = await place('task', [320, 220], 'Charge the card', WORKER);
  await connect(start, charge);
  await page.locator(`[data-container-id="${charge}"] .finding-badge.is-error`).waitFor();
  await findings
    .getByRole('button', { name: 'Charge the card › Call › Channel Fill in “Channel”.' })
    .press('Enter');
  await field('Call', 'Channel').and(page.locator(':focus')).waitFor();
  await addChannel('Call', 'charge');
  await addRow('Input', { Name: 'amount', Value: 'order.am' });
  await page.getByRole('option', { name: 'order.amount number' }).waitFor();
  await page.keyboard.press('Enter');
  assert.equal(await field('Input', 'Value').inputValue(), 'order.amount');
  await fill('Output', { Variable: 'payment' });
  await fill('Retry', { Attempts: '4', Delay: 'PT5S' });
  await fill('Timeout', { Duration: 'PT1H30M' });
  await author.see('1 hour 30 minutes');

  const onUndo = await place('intermediate-event', [320, 260], '', 'Lead to an undo step');
  const refund = await place('task', [430, 340], 'Refund', WORKER);
  await addChannel('Call', 'refund');
  await addRow('Input', { Name: 'payment', Value: 'payment.id' });
  await connect(onUndo, refund);

  const rate = await place('task', [500, 220], 'Rate the risk', 'Make a decision');
  await field('Call', 'Decision').selectOption({ label: 'risk' });
  await fill('Input', { Value: 'order.amount' });
  await fill('Output', { Variable: 'risk' });
  await connect(charge, rate);

  const gateway = await place('exclusive-gateway', [660, 220], '');
  await connect(rate, gateway);
  const review = await place('task', [850, 220], 'Review the order', 'Ask a person');
  await field('User task', 'Form').selectOption('review');
  await fill('User task', { Assignee: 'clerk' });
  await fill('Output', { Variable: 'review' });
  await connect(gateway, review);
  await fill('Branch', { Condition: 'risk = "high"' });

  const pause = await place('intermediate-event', [850, 350], '', 'Wait for a time');
  await fill('Timer', { After: 'P1D' });
  await connect(review, pause);
  await connect(gateway, pause);
  await page.getByLabel('Default: take it').press('Space');

  const stock = await place('intermediate-event', [850, 490], 'Goods arrived', 'Wait for a message');
  await addChannel('Message', 'arrivals');
  await fill('Message', { Variable: 'arrival' });
  await addRow('Correlation key', {
    Name: 'order-id',
    Value: 'order.id',
    'Value in the message': 'arrival.order',
  });
  await connect(pause, stock);

  const label = await place('task', [680, 490], 'Make a label', 'Call a process');
  await field('Call', 'Process').focus();
  await page.getByRole('option', { name: 'label', selected: true }).waitFor();
  await page.keyboard.press('Enter');
  await addRow('Input', { Name: 'id', Value: 'order.id' });
  await addRow('Output', { Variable: 'label', Value: 'text' });
  await connect(stock, label);

  const pack = await place('task', [500, 490], 'Pack each item', WORKER);
  await addChannel('Call', 'pack');
  await field('Loop', 'Run the step').selectOption('sequential');
  await fill('For each', { List: 'order.items', 'Item variable': 'item' });
  await addRow('Input', { Name: 'line', Value: 'item + " in " + label' });
  await connect(label, pack);
  await connect(pack, await place('end-event', [240, 490], 'Shipped'));

  const onError = await place('intermediate-event', [470, 530], '', 'Handle an error');
  await page.getByLabel('Global error reference').selectOption('create-new');
  await page.getByLabel('Code', { exact: true }).fill('BROKEN');
  const undo = await place('intermediate-event', [370, 640], 'Undo', 'Undo earlier steps');
  await connect(onError, undo);
  await connect(undo, await place('end-event', [240, 640], 'Cancelled'));
  await select(charge);
  return charge;
}

export async function answer(author, channel, input, values = {}) {
  const dialog = author.page.getByRole('dialog');
  const opener = await author.page.getByTitle(`Answer the task on ${channel} by hand`).elementHandle();
  await opener.click();
  await dialog.getByText(input).waitFor();
  for (const [label, value] of Object.entries(values)) await dialog.getByLabel(label).fill(value);
  await author.confirm('Answer');
  await opener.waitForElementState('hidden');
}

/** Runs an order as far as its loop. */
export async function tryOrder(author) {
  const { page, button } = author;
  const body = page.getByRole('region', { name: 'Send a message' }).getByLabel('Body');
  await button('Try it').click();
  assert.deepEqual(JSON.parse(await body.inputValue()), { id: 'id-1', amount: 250, items: ['tea', 'cup'] });
  await button('Send').click();
  await answer(author, 'charge', '"amount": 250', { Result: '{"id": "pay-7"}' });
  await page.getByRole('textbox', { name: 'Note' }).fill('known customer');
  await button('Complete').click();
  await button('Fire now').click();
  await author.confirm('Fire now');
  await body.fill('{"order": "id-1"}');
  await button('Send').click();
  await author.see('Task on pack');
}
