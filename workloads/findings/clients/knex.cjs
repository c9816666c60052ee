// Bank transfers through Knex. See ../knex-timeout.yaml.

// Only the pinned libraries in NODE_PATH count, even if the results directory is inside another project.
module.paths = [];
const knex = require('knex');

const ACCOUNTS = [0, 1, 2, 3, 4];
const OPENING_BALANCE = 20;

exports.connect = ({ url }) => knex({ client: 'pg', connection: { connectionString: url, [process.env.TIMEOUT]: 500 } });

exports.transfer = (db, bank, from, to, amount) =>
  db.transaction(async tx => {
    const rows = [from, to].sort().map(id => ({ bank, id, balance: OPENING_BALANCE }));
    // Locks both rows in a fixed order, so that transfers cannot deadlock.
    await tx('accounts').insert(rows).onConflict(['bank', 'id']).merge(['id']);
    const debited = await tx('accounts').where({ bank, id: from }).where('balance', '>=', amount).decrement({ balance: amount });
    if (debited) await tx('accounts').where({ bank, id: to }).increment({ balance: amount });
    return debited > 0;
  });

exports.read = async (db, bank) => {
  const rows = await db('accounts').where({ bank });
  return ACCOUNTS.map(id => [id, rows.find(row => row.id === id)?.balance ?? OPENING_BALANCE]);
};
