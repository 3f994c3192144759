/** Deploys and starts flows whose variable `card` is sensitive and transient. */
import { Readers } from './readers.ts';

export const NUMBER = '4111111111111111';
export const SECRET = /41111111/;
export const QUOTE = `charged x${NUMBER} today`;

export const charge = (call, more = { output: 'answer' }) => ({ call, input: { card: '=card' }, ...more });

/** Call it inside `describe`, whose tests share one engine. */
export function cardFlows() {
  const readers = new Readers();
  let count = 0;

  async function begin(
    stepsOf,
    { card = NUMBER, declared = {}, given = {}, channels = [], files = {} } = {},
  ) {
    const name = `sent-${(count += 1)}`;
    const variables = { card: { sensitive: true, transient: true }, ...declared };
    const steps = [...stepsOf(name), { 'user-task': 'Look' }];
    await readers.deploy(name, { [name]: { variables, steps } }, 1, { channels, files });
    return {
      name,
      id: await readers.start(name, { card, order: { id: 'ORD-2027-0042', amount: 250 }, ...given }),
    };
  }

  const variablesOf = async (id) => (await readers.get(`/sutra/instances/${id}`)).variables;
  const stored = async (id) =>
    JSON.stringify(await readers.engine.engine.database.knex('instance').where({ id }));

  return { readers, begin, variablesOf, stored };
}
