# Does my `findOneAndUpdate` oversell in a failover of MongoDB with write concern 1?
# `--control` uses write concern majority. mongosh needs seconds to start, so each command buys several items.
target: mongodb
set: { write-concern: "1" }
control: { set: { write-concern: majority } }
promise: at most 60 items are sold
setup: |
  mongosh --quiet "$HOST" --eval 'db.items.replaceOne({_id: 1}, {stock: 60}, {upsert: true})'
  touch "$SHARED/sold"
shell:
  buy: |
    mongosh --quiet "mongodb://$HOST/?w=$SETTING_WRITE_CONCERN" --eval '
      for (let i = 0; i < 10; i++) {
        if (!db.items.findOneAndUpdate({stock: {$gt: 0}}, {$inc: {stock: -1}})) break
        fs.appendFileSync(process.env.SHARED + "/sold", "1\n")
        sleep(300)
      }'
invariants:
  in-stock: awk 'END { if (NR > 60) print NR, "sold" }' "$SHARED/sold"
clients: 1
timeout: 20s
phases:
  - healthy: 10s
  - { partition: { isolate: leader }, for: 30s }
  - healthy: 30s
check: [invariants]
