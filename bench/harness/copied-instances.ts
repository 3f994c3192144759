/** Makes a large database from a small one, far faster than running the instances would. */

/** Returns the statements that multiply every instance and its rows, with new ids and keys. The copies cannot run, because a snapshot names its instance. */
export function copyInstances(factor: number): string[] {
  const copy = (table: string, owner: string, fields = ''): string => `
INSERT INTO ${table} OVERRIDING SYSTEM VALUE
SELECT copied.*
FROM copy_id JOIN ${table} AS t ON t.${owner} = copy_id.original,
  jsonb_populate_record(t, jsonb_build_object('${owner}', copy_id.id${fields})) AS copied`;
  return [
    `CREATE TEMPORARY TABLE copy_id AS
     SELECT id AS original, (left(id::text, 14) || '7000-8000-' || left(md5(id::text || n), 12))::uuid AS id
     FROM generate_series(2, ${Math.ceil(factor)}) AS n, instance`,
    copy('instance', 'id'),
    copy('history', 'instance_id'),
    copy('inbox', 'instance_id', `, 'dedup_key', copy_id.id`),
    copy('receipt', 'instance_id', `, 'task_id', copy_id.id`),
    copy('external_task', 'instance_id', `, 'id', copy_id.id`),
  ];
}
