/** A browser tab on the console, which collects everything that the browser reports as an error. */
import assert from 'node:assert/strict';
import { AxeBuilder } from '@axe-core/playwright';
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { recordEvidence } from '../support/evidence.ts';

export async function openTab(
  browser: Browser,
  url: string,
  key?: string,
  options: BrowserContextOptions = {},
) {
  const context = await browser.newContext({
    locale: 'en-US',
    viewport: { width: 1280, height: 900 },
    ...options,
  });
  const page = await context.newPage();
  const errors: string[] = [];
  page.on('console', (message) => message.type() === 'error' && errors.push(message.text()));
  page.on('pageerror', (error) => errors.push(error.message));
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const inDialog = (name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true });
  // Skips the login page, which has tests of its own.
  if (key !== undefined)
    await page.addInitScript((given) => sessionStorage.setItem('sutra.credential', given), key);
  await page.goto(url);
  await page.locator('h1').waitFor();
  recordEvidence('browser');
  const loaded = () => page.locator('body:has(h1):not(:has(.loading))').waitFor();
  return {
    page,
    errors,
    button,
    loaded,
    see: (text: string | RegExp) => page.getByText(text).first().waitFor(),
    /** Goes to a page of the console as a link does. */
    go: async (path: string) => {
      await page.evaluate((to) => {
        history.pushState(null, '', to);
        dispatchEvent(new PopStateEvent('popstate'));
        return new Promise(requestAnimationFrame);
      }, `/console/${path}`);
      await loaded();
    },
    confirm: async (name: string) => {
      await inDialog(name).click();
      await page.getByRole('dialog').waitFor({ state: 'detached' });
    },
    checkAccessibility: async () => {
      const { violations } = await new AxeBuilder({ page })
        .setLegacyMode()
        .options({ resultTypes: ['violations'] })
        .analyze();
      const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
      assert.deepEqual(
        serious.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`),
        [],
        page.url(),
      );
    },
    /** Fails if the browser has reported an error. */
    close: async () => {
      await context.close();
      assert.deepEqual(errors, []);
    },
  };
}
