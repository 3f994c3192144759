/** Works the editor with the mouse and the keyboard only, as its user does. */
import { openTab } from '../tab.ts';

/** No test draws at this point. A click there removes the buttons of the last selection, which may cover a shape. */
const BLANK = [60, 700];

export async function openEditor(browser, url, ...address) {
  const tab = await openTab(
    browser,
    [`${url}/console/editor`, ...address.map(encodeURIComponent)].join('/'),
    undefined,
    { viewport: { width: 1440, height: 900 } },
  );
  const { page } = tab;
  // The console polls less often while the engine is slow.
  page.setDefaultTimeout(90_000);
  const panel = page.getByRole('complementary', { name: 'Settings' });
  const section = (name) => panel.getByRole('group', { name, exact: true });
  const field = (name, label) => section(name).getByLabel(label, { exact: true }).last();
  const shape = (id) => page.locator(`.workbench .djs-element[data-element-id="${id}"]`);
  const selectedId = () => page.locator('.workbench .djs-element.selected').getAttribute('data-element-id');
  const shown = async (id) => {
    await page.waitForFunction(
      (wanted) => document.querySelector('#bio-properties-panel-id')?.value === wanted,
      id,
    );
    // The library's panel listens to changes of a new selection only after the next paint.
    await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))));
  };
  const pad = (action) => page.locator(`.djs-context-pad [data-action="${action}"]`).click();
  const clickAt = async (x, y) => {
    await page.mouse.move(x - 8, y - 8);
    await page.mouse.move(x - 1, y - 1);
    await page.mouse.click(x, y);
  };
  const select = async (id) => {
    await page.mouse.click(...BLANK);
    await shape(id).click({ force: true });
    await shown(id);
  };
  const fill = async (name, values) => {
    for (const [label, value] of Object.entries(values)) await field(name, label).fill(value);
  };
  return {
    ...tab,
    panel,
    section,
    field,
    shape,
    select,
    selectedId,
    pad,
    clickAt,
    fill,
    findings: page.getByRole('region', { name: 'Findings' }),
    /** Takes a shape from the palette, and returns its id. */
    place: async (type, [x, y], name, kind) => {
      await page.locator(`.djs-palette [data-action="create.${type}"]`).click();
      await clickAt(x, y);
      await shown(await selectedId());
      if (kind !== undefined) {
        await tab.button(kind).click();
        await section('What it does').waitFor({ state: 'detached' });
        await shown(await selectedId());
      }
      await panel.locator('#bio-properties-panel-name').fill(name);
      await panel.locator('#bio-properties-panel-name').blur();
      return selectedId();
    },
    /** Draws an arrow, and returns its id. */
    connect: async (from, to) => {
      await select(from);
      await pad('connect');
      const { x, y, width, height } = await shape(to).locator('.djs-hit').boundingBox();
      await clickAt(x + width / 2, y + height / 2);
      const id = await selectedId();
      await shown(id);
      return id;
    },
    addRow: async (name, values) => {
      await tab.button(`Add ${name.toLowerCase()}`).press('Enter');
      await fill(name, values);
    },
    addChannel: async (name, channel) => {
      await section(name).getByRole('button', { name: 'New channel' }).press('Enter');
      await page.getByRole('dialog').getByLabel('Name').fill(channel);
      await tab.confirm('Add');
      await section(name).locator('button:focus').waitFor();
    },
    save: async () => {
      const answered = page.waitForResponse('**/admin/editor/save');
      await page.keyboard.press('Control+s');
      await answered;
    },
  };
}
