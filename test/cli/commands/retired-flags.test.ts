/** A retired flag is accepted by its own command, and no help lists it. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { retiredFlags } from '../../../config/retired.ts';
import { sutra } from '../../support/command.ts';

/** A missing required option would be named first. */
const REQUIRED = { 'instance migrate': ['--to', 'latest'] };

for (const { command, name } of retiredFlags) {
  it(`sutra ${command} accepts ${name}, and hides it`, async () => {
    const words = command.split(' ');
    // Only the first unknown option is named, so the retired one has passed. Nothing is run.
    assert.match(
      (await sutra([...words, ...(REQUIRED[command] ?? []), ...name.split(' '), '--other'])).stderr,
      /^error: unknown option '--other'/,
    );
    const { code, stdout } = await sutra([...words, '--help']);
    assert.equal(code, 0);
    assert.ok(!stdout.includes(name.split(' ')[0]));
  });
}

it('another command refuses a retired flag', async () => {
  const { stderr } = await sutra(['db', 'status', '--raise-format']);
  assert.match(stderr, /^error: unknown option '--raise-format'/);
});
