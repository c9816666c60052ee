# Does my `findOneAndUpdate` oversell in a failover of MongoDB with write concern 1?
# `--control` uses write concern majority. mongosh needs seconds to start, so each command buys many units.
target: mongodb
set: { write-concern: "1" }
control: { set: { write-concern: majority } }
promise: no unit of the stock is sold twice
setup: |
  mongosh --quiet "mongodb://${ADDRESSES// /,}" --eval 'db.items.replaceOne({_id: 1}, {stock: 10000}, {upsert: true})'
  touch "$SHARED/sold"
shell:
  buy: |
    mongosh --quiet "mongodb://${ADDRESSES// /,}/?w=$SETTING_WRITE_CONCERN" --eval '
      for (let i = 0; i < 40; i++) {
        const item = db.items.findOneAndUpdate({stock: {$gt: 0}}, {$inc: {stock: -1}})
        fs.appendFileSync(process.env.SHARED + "/sold", `unit ${item.stock}\n`)
        sleep(200)
      }'
invariants:
  sold-once: sort "$SHARED/sold" | uniq -d
operations: { transaction: 1, invariant: 2 }
clients: 1
timeout: 40s
phases:
  - healthy: 15s
  - { partition: { isolate: leader }, for: 25s }
  - healthy: 20s
check: [invariants]
