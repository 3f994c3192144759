/** Works the list of fields, on its page or in its dialog, for an author of `author.ts`. */

export const fieldRow = ({ page }, name) => page.getByRole('group', { name: `Field ${name}`, exact: true });

/** Adds a field at the top level, with the keyboard alone. */
export async function addField(author, name, type, label, isRequired = false) {
  const { keyboard } = author.page;
  await author.button('Add field').last().press('Enter');
  await keyboard.type(name);
  await keyboard.press('Tab');
  await keyboard.type(type);
  await keyboard.press('Tab');
  await keyboard.type(label);
  await keyboard.press('Tab');
  if (isRequired) await keyboard.press('Space');
}

/** Gives the selected user task a new form. Each field is a list of the arguments of `addField`. */
export async function makeForm(author, id, fields) {
  await author.button('New form').press('Enter');
  await create(author, id);
  for (const field of fields) await addField(author, ...field);
  await author.confirm('Save');
}

/** Gives the channel of the selected step a new schema, with the fields of a sample. */
export async function checkMessages(author, id, sample) {
  await author.button('Choose schema').press('Enter');
  await author.page.getByRole('dialog').getByLabel('Schema', { exact: true }).selectOption('A new schema');
  await create(author, id);
  await author.page.getByLabel('Sample message').fill(JSON.stringify(sample));
  await author.button('Add its fields').press('Enter');
  await author.confirm('Save');
  await author.see(`Schema: ${id}`);
}

async function create({ page }, id) {
  await page.getByRole('dialog').getByLabel('Id', { exact: true }).fill(id);
  await page.keyboard.press('Enter');
}
