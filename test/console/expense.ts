/** A user task whose form has a text and a file. No draft can hold the file, so it shows whether the page itself was kept. */
import assert from 'node:assert/strict';

export const expenses = {
  'package.yaml': 'labels: { tenant: acme, module: expenses, version: "1" }\n',
  'channels.yaml': 'channels: []\n',
  'flows/expense.yaml':
    'steps:\n  - { user-task: File the expense, form: expense, candidate-groups: staff }\n',
  'forms/expense.form': JSON.stringify({
    id: 'expense',
    components: [
      { type: 'textfield', key: 'note', label: 'Note' },
      { type: 'filepicker', key: 'receipt', label: 'Receipt' },
    ],
  }),
};

/** Fills in the form of a new task. The returned function completes it, and checks what was stored. */
export async function fillInExpense(admin, { page, go, button }) {
  const { instanceId } = (await admin.post('/sutra/processes/expense/start', {})).body;
  const [task] = (await admin.get(`/sutra/user-tasks?instanceId=${instanceId}`)).body.userTasks;
  await go(`tasks/${task.id}`);
  await button('Claim').click();
  await page.getByLabel('Note').fill('Taxi to the airport');
  await page
    .locator('input[type=file]')
    .setInputFiles({ name: 'taxi.txt', mimeType: 'text/plain', buffer: Buffer.from('42') });
  return async () => {
    await button('Complete').click();
    const { variables } = await admin.ended(instanceId);
    assert.equal(variables.note, 'Taxi to the airport');
    assert.match(JSON.stringify(variables.receipt), /taxi\.txt/);
  };
}
