"""Initiates each replica set NAME/HOST,..., and adds those after the first to `router` as shards."""

import sys

from pymongo import MongoClient  # type: ignore[import-not-found]  # Only the image has it.


def command(host: str, name: str, argument: object) -> None:
    """Runs an admin command as soon as the host is up."""
    MongoClient(host, directConnection=True, serverSelectionTimeoutMS=200_000).admin.command(name, argument)


for replica_set in sys.argv[1:]:
    set_name, *hosts = replica_set.replace("/", ",").split(",")
    for member in hosts:
        command(member, "ping", 1)
    members = [{"_id": number, "host": host} for number, host in enumerate(hosts)]
    command(hosts[0], "replSetInitiate", {"_id": set_name, "members": members})
for shard in sys.argv[2:]:
    command("router", "addShard", shard)
