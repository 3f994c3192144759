/** The tutorial works as written. It stands apart from the other pages of the guide, because `npm test` always runs it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { hasCurl } from '../support/curl.ts';
import { projectDir } from './command.ts';
import { newestHistory, PageSession, stepsOf } from './page-session.ts';
import { install } from './project.ts';

const read = (path: string): string => readFileSync(join(projectDir, path), 'utf8');

if (hasCurl) {
  it('makes a typed project, breaks and repairs an order, and tests it, as the tutorial and the page on testing say', async (t) => {
    const session = await PageSession.open({ npm_config_update_notifier: 'false' });
    t.after(() => session.close());
    const [create, ...steps] = stepsOf(read('docs/tutorial.md'));
    await session.follow(create);
    const folder = session.enter('orders');
    await install(folder, join(folder, 'vendor/sutra-engine.tgz'));
    for (const step of [...steps, ...stepsOf(read('docs/testing.md'))]) await session.follow(step);
    const history = await newestHistory(session);
    assert.match(history, /no rule for amounts over 1000/);
    assert.match(history, /"end-rejected"/);
  });
}
