/** Archives as common tools write them, and archives that lie. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { zipSync } from 'fflate';
import { readPackageArchive } from '../../../definitions/package/archive.ts';

const zip = (...names: string[]) =>
  Buffer.from(zipSync(Object.fromEntries(names.map((name) => [name, Buffer.from('text')]))));
const pathsOf = (bytes: Uint8Array) => readPackageArchive(bytes).files.map(({ path }) => path);
const directoryOf = (bytes: Buffer) => bytes.indexOf('PK\x01\x02', 0, 'latin1');

for (const [tool, names] of Object.entries({
  'bsdtar of "."': ['./', './bpmn/', './bpmn/a.bpmn', './package.yaml'],
  'bsdtar of a folder': ['./shop/bpmn/a.bpmn', './shop/package.yaml'],
  'Windows PowerShell': ['shop\\bpmn\\', 'shop\\bpmn\\a.bpmn', 'shop\\package.yaml'],
  'Windows Explorer': ['Thumbs.db', 'desktop.ini', 'shop/bpmn/a.bpmn', 'shop/package.yaml'],
})) {
  test(`an archive of ${tool} gives the package's files`, () => {
    assert.deepEqual(pathsOf(zip(...names)), ['bpmn/a.bpmn', 'package.yaml']);
  });
}

test('names without the UTF-8 flag are UTF-8, or else code page 437', () => {
  const named = (bytes: string) =>
    Buffer.from(zip('pr__f.md').toString('latin1').replaceAll('__', bytes), 'latin1');
  assert.deepEqual(pathsOf(named('\xc3\xbc')), ['prüf.md']);
  assert.deepEqual(pathsOf(named('\x81\xe1')), ['prüßf.md']);
});

test('a zip64 archive is read', () => {
  // Written by Python's zipfile, with every size in the zip64 fields.
  const bytes = Buffer.from(
    'UEsDBC0AAAAIAAAAIQDHp4s7//////////8BABQAYQEAEAAEAAAAAAAAAAYAAAAAAAAAK0mtKAEAUEsBAi0DLQAAAAgAAAAhAMenizv//////////wEAFAAAAAAAAAAAAIABAAAAAGEBABAABAAAAAAAAAAGAAAAAAAAAFBLBgYsAAAAAAAAAC0ALQAAAAAAAAAAAAEAAAAAAAAAAQAAAAAAAABDAAAAAAAAADkAAAAAAAAAUEsGBwAAAAB8AAAAAAAAAAEAAABQSwUGAAAAAAEAAQBDAAAAOQAAAAAA',
    'base64',
  );
  assert.deepEqual(
    readPackageArchive(bytes).files.map(({ content }) => Buffer.from(content).toString()),
    ['text'],
  );
});

test('a refusal names an encrypted entry, another compression and another format', () => {
  const changed = (offset: number, value: number) => {
    const bytes = zip('a.md');
    bytes.writeUInt16LE(value, directoryOf(bytes) + offset);
    return bytes;
  };
  assert.throws(() => pathsOf(changed(8, 1)), /"a.md" is encrypted/);
  assert.throws(() => pathsOf(changed(10, 12)), /"a.md" is compressed with method 12/);
  assert.throws(() => pathsOf(gzipSync('a tar file')), /it is a gzip file/);
});

test('unpacking stops at the declared size', () => {
  const bytes = Buffer.from(zipSync({ 'a.md': new Uint8Array(1_000_000) }));
  bytes.writeUInt32LE(10, directoryOf(bytes) + 24);
  assert.throws(
    () => pathsOf(bytes),
    (error) => error.cause.code === 'ERR_BUFFER_TOO_LARGE',
  );
});

test('entries that claim more packed bytes than the archive has are refused', () => {
  const bytes = zip('a.md', 'b.md');
  for (const at of [directoryOf(bytes), bytes.lastIndexOf('PK\x01\x02', undefined, 'latin1')]) {
    bytes.writeUInt32LE(bytes.length - 10, at + 20);
  }
  assert.throws(() => pathsOf(bytes), /directory is damaged/);
});
