/** Follows `docs/drawing.md`: a purchase approval is built and run in an empty package, with the editor alone. */
import assert from 'node:assert/strict';
import { checkMessages, makeForm } from './field-author.ts';
import { tableOf } from './table-author.ts';

export const EMPTY_PACKAGE =
  "strict-conditions: true\nlabels: { tenant: main, module: purchasing, version: '1.0.0' }\n";

async function newFile({ page, confirm }, noun, id) {
  await page
    .getByRole('region', { name: 'purchasing' })
    .getByRole('button', { name: `New ${noun}` })
    .click();
  await page.getByRole('dialog').getByLabel('Id').fill(id);
  await confirm(noun === 'process' ? 'Draw' : 'Create');
}

export async function makeTable(author) {
  const { page, findings } = author;
  const table = tableOf(author);
  await newFile(author, 'table', 'approver');
  await findings.getByRole('button', { name: 'approver › Column 1' }).click();
  await table.setColumn('amount', 'number');
  await table.addRule('<= 1000', '"nobody"');
  await table.addRule('> 1000', 'managers');
  await findings.getByRole('button', { name: /Rule 2 › result.*Put text in double quotes/ }).waitFor();
  assert.equal(await table.cell(1, 1).getAttribute('data-finding'), 'error');
  await table.type(table.cell(1, 1), '"managers"');
  await author.see('Lint finds nothing.');
  assert.equal(await page.locator('[data-finding]').count(), 0);
  await author.save();

  await page.reload();
  await table.trial.getByLabel('amount').fill('90000');
  await author.see('Rule 2 matches.');
  assert.match(await page.locator('tr[data-matches]').textContent(), /managers/);
}

/** Returns the id of the task that decides. */
export async function drawPurchase(author) {
  const { page, place, connect, select, fill, field } = author;
  await page.getByRole('link', { name: 'purchasing' }).click();
  await newFile(author, 'process', 'purchase');
  await author.see('Drag a start event');

  const start = await place('start-event', [180, 300], 'Purchase requested', 'Start on a message');
  await author.addChannel('Message', 'purchases');
  await fill('Message', { Variable: 'purchase' });
  await checkMessages(author, 'purchases', { item: 'Laptop', amount: 900 });

  const decide = await place('task', [340, 300], 'Find the approver', 'Make a decision');
  await connect(start, decide);
  await select(decide);
  await field('Call', 'Decision').selectOption({ label: 'approver' });
  assert.equal(await field('Input', 'Name').inputValue(), 'amount');
  assert.equal(await field('Input', 'Value').inputValue(), 'purchase.amount');
  await fill('Output', { Variable: 'approver' });

  const gateway = await place('exclusive-gateway', [510, 300], '');
  await connect(decide, gateway);
  const approve = await place('task', [690, 300], 'Approve the purchase', 'Ask a person');
  await fill('User task', { 'Candidate groups': '=approver' });
  await makeForm(author, 'approval', [
    ['approved', 'Yes', 'Buy it', true],
    ['reason', 'Text', 'Reason'],
  ]);
  await fill('Output', { Variable: 'approval' });
  await connect(gateway, approve);
  await page.getByLabel('Default: take it').press('Space');
  await connect(approve, await place('end-event', [880, 300], 'Decided'));
  await connect(gateway, await place('end-event', [510, 460], 'Needs no approval'));
  await fill('Branch', { Condition: 'approver = "nobody"' });
  return decide;
}

async function send({ page, button }, amount) {
  await page.getByRole('textbox', { name: 'Body' }).fill(JSON.stringify({ item: 'Crane', amount }));
  await button('Send').click();
}

/** Runs a large purchase as far as its form, after one that the schema refuses. */
export async function sendPurchase(author) {
  await author.button('Try it').click();
  await send(author, 'a lot');
  await author.page
    .getByRole('alert')
    .getByText(/amount/)
    .first()
    .waitFor();
  assert.match(author.errors.pop(), /status of 4/);
  await send(author, 90_000);
  await author.page.getByRole('textbox', { name: 'Reason' }).fill('The old one is broken');
  await author.page.getByLabel('Your name').fill('manager');
  await author.confirm('Claim');
  await author.page.getByRole('radio', { name: 'Yes' }).check();
}

/** Completes the form, and then runs a small purchase, which needs none. */
export async function approvePurchase(author) {
  const completed = () =>
    author.page.getByRole('region', { name: 'Instance' }).getByText('completed').waitFor();
  await author.button('Complete').click();
  await completed();
  await author.see('The old one is broken');
  await author.button('Back to the model').click();
  await author.button('Try it').click();
  await send(author, 1000);
  await completed();
  await author.page.getByRole('region', { name: 'Variables' }).getByText('nobody').waitFor();
}
