"""A client of MongoDB: one server, or a replica set."""
# Names: mongodb
# Workloads: set register delete-register counter unique-ids
# Port: 27017
# Login: --user $MONGO_INITDB_ROOT_USERNAME --password $MONGO_INITDB_ROOT_PASSWORD
# Needs: pymongo, Debian's python3-pymongo or conda-forge's pymongo

import argparse
from typing import Any

import pymongo  # type: ignore

from client_loop import SERVERS, TIMEOUT, Client, Refused, new_parser, serve


class MongoDb(Client):
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.database: Any = None

    def connect(self, server: str) -> None:
        # The library finds the primary and reconnects by itself.
        if self.database is not None:
            return
        options, concern = self.options, self.options.write_concern
        hosts = SERVERS if options.replica_set else [server]
        settings = {"replicaSet": options.replica_set} if options.replica_set else {}
        settings |= {"username": options.user, "password": options.password} if options.user else {}
        journal = concern == "majority" if options.journal is None else options.journal
        self.database = pymongo.MongoClient(
            [f"{host}:{options.port}" for host in hosts], w=int(concern) if concern.isdigit() else concern,
            journal=journal, retryWrites=False, retryReads=False, socketTimeoutMS=TIMEOUT * 600,
            connectTimeoutMS=TIMEOUT * 300, serverSelectionTimeoutMS=TIMEOUT * 300, **settings).pawl

    def close(self) -> None:
        pass

    def ask_member(self, server: str) -> None:
        if not self.options.replica_set:
            return
        with pymongo.MongoClient(server, self.options.port, directConnection=True,
                                 serverSelectionTimeoutMS=TIMEOUT * 600) as member:
            state = member.admin.command("isMaster")
        if not any(state.get(role) for role in ("ismaster", "secondary", "arbiterOnly")):
            raise Refused("it is neither the primary nor a secondary")

    def had_no_effect(self, error: BaseException) -> bool:
        return isinstance(error, pymongo.errors.ServerSelectionTimeoutError)

    def find(self, collection: str, query: dict[str, Any], level: str) -> list[Any]:
        concern = pymongo.read_concern.ReadConcern(level if self.options.replica_set else "local")
        values = [each["v"] for each in self.database.get_collection(collection, read_concern=concern).find(query)]
        if not self.options.replica_set:
            # A single server has only local reads, which may show what a power cut undoes. This makes that durable.
            # With "majority", version 8 would not wait for its journal.
            durable = pymongo.WriteConcern(w=1, j=True)
            barriers = self.database.get_collection("barriers", write_concern=durable)
            barriers.update_one({"_id": 0}, {"$inc": {"v": 1}}, upsert=True)
        return values

    def register_read(self, key: int) -> Any:
        return next(iter(self.find("registers", {"_id": key}, "linearizable")), None)

    def register_write(self, key: int, value: str) -> None:
        self.database.registers.replace_one({"_id": key}, {"v": value}, upsert=True)

    def register_delete(self, key: int) -> None:
        self.database.registers.delete_one({"_id": key})

    def set_add(self, value: str) -> None:
        self.database.elements.insert_one({"v": value})

    def set_read(self) -> list[Any]:
        return self.find("elements", {}, "majority")

    def counter_add(self, value: int) -> Any:
        return self.database.counters.find_one_and_update({"_id": 0}, {"$inc": {"v": value}}, upsert=True,
                                                          return_document=pymongo.ReturnDocument.AFTER)["v"]

    def counter_read(self) -> Any:
        return next(iter(self.find("counters", {"_id": 0}, "linearizable")), 0)

    def unique_ids_generate(self) -> Any:
        return self.counter_add(1)


parser = new_parser(__doc__, 27017)
parser.add_argument("--user")
parser.add_argument("--password")
parser.add_argument("--replica-set", help="its name")
parser.add_argument("--write-concern", default="majority", help="majority, or a number of members")
parser.add_argument("--journal", action=argparse.BooleanOptionalAction,
                    help="whether a write waits for the journal (default: only with majority)")
arguments = parser.parse_args()
if arguments.write_concern == "0":
    parser.error("--write-concern 0 acknowledges no write, so none could be checked")
serve(MongoDb(arguments))
