/** Works the editor of decision tables with the mouse and the keyboard only. */
export function tableOf({ page }) {
  const cell = (rule, column) => page.locator(`td[data-coords="${rule}:${column}"]`);
  const type = async (field, text) => {
    await field.click();
    await page.keyboard.press('Control+a');
    await page.keyboard.insertText(text);
  };
  return {
    cell,
    type,
    trial: page.getByRole('region', { name: 'Try values' }),
    /** Fills in the menu of an input column, which must be open. */
    setColumn: async (expression, typeName) => {
      await type(page.getByRole('textbox', { name: 'Input expression' }), expression);
      // This closes the list of completions, which may cover the type.
      await page.locator('.context-menu .dms-input-label').click();
      await page.locator('.context-menu .dms-input-select').click();
      await page.locator(`.dms-select-options [data-value="${typeName}"]`).click();
      await page.locator('h1').click();
    },
    addRule: async (...texts) => {
      const rule = await page.locator('td.rule-index').count();
      await page.locator('.add-rule td').first().click();
      for (const [column, text] of texts.entries()) await type(cell(rule, column), text);
    },
  };
}
