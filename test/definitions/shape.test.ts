import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Shape } from '../../definitions/data/formats/shape.ts';

it('keeps one shape for each place in a recursive schema, whichever paths the messages take', () => {
  const list = { type: 'array', items: { $ref: '#' } };
  const root = new Shape({ properties: { left: { $ref: '#' }, right: list, size: { type: 'integer' } } });
  const seen = new Set();
  for (let path = 0; path < 256; path += 1) {
    let shape = root;
    for (const bit of path.toString(2))
      shape = bit === '0' ? shape.property('left') : shape.property('right').items;
    assert.ok(shape.property('size').is('number'));
    seen.add(shape);
  }
  assert.equal(seen.size, 2);
});
