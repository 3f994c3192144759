/** As `target.create()`. An embedded database stays open between its engines, because opening one takes over a second. */
export async function keptDatabase(target) {
  if (target.name !== 'embedded') return target.create();
  const database = await target.open();
  const [drop, listen] = [database.close.bind(database), database.listen.bind(database)];
  const unlistens = [];
  database.listen = async (...args) => unlistens[unlistens.push(await listen(...args)) - 1];
  database.close = () => Promise.all(unlistens.splice(0).map((unlisten) => unlisten()));
  return { url: null, open: () => database, drop };
}
