import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { tierFinder } from './tiers.ts';

test('a file has the tier of what it imports at run time, directly or not', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'sutra-tiers-'));
  t.after(() => rmSync(root, { recursive: true }));
  const files = {
    'test/pure.ts': "import { b } from './cycle.ts';",
    'test/cycle.ts': "import './pure.ts';",
    'test/types.ts': "import type { Host } from '../engine/store/embedded/host.ts';",
    'test/fixture.ts': "export {\n  a,\n  b,\n} from '../engine/store/driver/pg-database.ts';",
    'test/stored.ts': "import { a } from './fixture.ts';",
    'test/spawns.ts': "import { a } from './fixture.ts';\nimport { spawn } from 'node:child_process';",
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  assert.deepEqual(Object.keys(files).map(tierFinder(root)), ['fast', 'fast', 'fast', 'db', 'db', 'slow']);
});

test("the project's own ways to a database and to a process are recognised", () => {
  const tierOf = tierFinder(fileURLToPath(new URL('../../', import.meta.url)));
  assert.equal(tierOf('test/support/database.ts'), 'db');
  assert.equal(tierOf('server/index.ts'), 'db');
  assert.equal(tierOf('test/support/engine-process.ts'), 'slow');
  assert.equal(tierOf('test/support/model-builder.ts'), 'fast');
});
