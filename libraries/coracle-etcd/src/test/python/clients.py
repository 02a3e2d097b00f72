"""Runs Patroni's etcd3 back end and etcd3gw against the members in the arguments. See PythonClientsTest."""
import faulthandler
import queue
import sys
import time

import etcd3gw
from etcd3gw.exceptions import Etcd3Exception
from patroni.dcs.etcd3 import Etcd3
from patroni.exceptions import DCSError
from patroni.postgresql.mpp import get_mpp

faulthandler.dump_traceback_later(120, exit=True)
addresses = sys.argv[1:]


def until(condition):
    """Tries again after a failure of the store, as Patroni's own loop does."""
    while True:
        try:
            if condition():
                return
        except (DCSError, Etcd3Exception) as failure:
            print("trying again:", repr(failure))
        time.sleep(0.05)


def gateway(address):
    host, port = address.split(":")
    return etcd3gw.client(host=host, port=int(port), timeout=30)


def leads(address):
    status = gateway(address).status()
    return status.get("leader") == status["header"]["member_id"]


def patroni(name, address):
    """It is given one member, and finds the others in the member list. Its password must do no harm."""
    return Etcd3(
        {"scope": "db", "namespace": "/service", "name": name, "ttl": 60, "loop_wait": 1, "retry_timeout": 10,
         "host": address, "username": "patroni", "password": "unused"},
        get_mpp({}))


def primary(node):
    leader = node.get_cluster().leader
    return leader and leader.name


until(lambda: all(member.get("clientURLs") for address in addresses for member in gateway(address).members()))
leader = next(address for address in addresses if leads(address))
follower = next(address for address in addresses if address != leader)

first, second = patroni("first", leader), patroni("second", follower)
first._client.set_base_uri("http://" + leader)
for node in first, second:
    node.get_cluster()
    assert node.touch_member({"conn_url": "postgres://127.0.0.1/db", "state": "running"})
assert first.initialize(sysid="1") and not second.initialize(sysid="2")
assert first.attempt_to_acquire_leader() and not second.attempt_to_acquire_leader()
assert first.set_config_value('{"ttl": 60}')
until(lambda: primary(first) == primary(second) == "first" and len(second.get_cluster().members) == 2)

client = gateway(follower)
events = queue.Queue()
watcher = etcd3gw.watch.Watcher(client, "/k", events.put)
lease = client.lease(ttl=60)
lock = client.lock("job", ttl=60)
assert client.create("/k", "1", lease=lease) and not client.create("/k", "2")
assert lock.acquire() and not client.lock("job").acquire()

print("kill", addresses.index(leader))
sys.stdin.read()

until(lambda: client.put("/after", "x"))
assert lease.refresh() == 60 and lease.keys() == [b"/k"]
assert lock.is_acquired() and lock.release()
assert client.replace("/k", "1", "2") and client.get("/k") == [b"2"]
assert [events.get()["kv"]["value"] for _ in range(2)] == [b"1", b"2"]
assert client.delete("/k") and events.get()["type"] == "DELETE"
watcher.stop()

until(lambda: first.update_leader(first.get_cluster(), 7))
assert primary(second) == "first" and not second.attempt_to_acquire_leader()
assert first.delete_leader(first.get_cluster().leader)
until(lambda: not primary(second))
assert second.attempt_to_acquire_leader()
until(lambda: primary(first) == "second")
print("all is well")
