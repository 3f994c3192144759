/** The tutorial works as written. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it } from 'node:test';
import { hasCurl } from '../../support/curl.ts';
import { install } from '../../support/project.ts';
import { newestHistory, PageSession, SETUPS, stepsOf, takeBefore } from './page-session.ts';

for (const setup of hasCurl ? SETUPS : []) {
  it(`makes a typed project, breaks and repairs an order, and tests it, by the tutorial and the page on testing, ${setup.name}`, async (t) => {
    const session = await PageSession.open(setup, { npm_config_update_notifier: 'false' });
    t.after(() => session.close());
    const [create, ...steps] = stepsOf('docs/tutorial.md');
    await session.follow(create);
    const folder = session.enter('orders');
    await install(folder, join(folder, 'vendor/sutra-engine.tgz'));
    await session.followAll(takeBefore(steps, 'task retry'));
    for (const step of [...steps, ...stepsOf('docs/testing.md')]) await session.follow(step);
    const history = await newestHistory(session);
    assert.match(history, /no rule for amounts over 1000/);
    assert.match(history, /"end-rejected"/);
  });
}
