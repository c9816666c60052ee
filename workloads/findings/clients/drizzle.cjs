// Counters through Drizzle. See ../drizzle-pool.yaml.

// Only the pinned libraries in NODE_PATH count, even if the results directory is inside another project.
module.paths = [];
const { sql } = require('drizzle-orm');
const { drizzle } = require('drizzle-orm/node-postgres');
const { Pool } = require('pg');

exports.connect = ({ url }) => {
  // Without both listeners, a connection reset ends the process.
  const ignore = () => {};
  const pool = new Pool({ connectionString: url }).on('error', ignore).on('connect', client => client.on('error', ignore));
  return drizzle({ client: pool });
};

async function transaction(db, body) {
  if (process.env.CHECKOUT === 'drizzle') return db.transaction(body);
  const client = await db.$client.connect();
  try {
    return await drizzle({ client }).transaction(body);
  } finally {
    client.release();
  }
}

exports.add = (db, key, amount) => transaction(db, tx => tx.execute(sql`INSERT INTO increments VALUES (${key}, ${amount})`));

exports.read = async (db, key) => (await db.execute(sql`SELECT sum(amount) FROM increments WHERE key = ${key}`)).rows[0].sum;
