"""pymemcache against the server on the port given: its own code, unchanged."""

import sys

from pymemcache import Client, HashClient, PooledClient, serde
from pymemcache.exceptions import MemcacheClientError, MemcacheServerError

port = int(sys.argv[1])
server = ("127.0.0.1", port)


def commands(client):
    client.flush_all()
    assert client.get("k") is None
    assert client.set("k", b"1", noreply=False)
    assert client.get("k") == b"1"
    assert not client.add("k", b"2", noreply=False)
    assert client.replace("k", b"5", noreply=False)
    assert client.incr("k", 10) == 15 and client.decr("k", 100) == 0
    assert client.append("k", b"b", noreply=False) and client.prepend("k", b"a", noreply=False)
    assert client.get("k") == b"a0b"
    assert client.set_many({"x": b"1", "y": b"2"}, noreply=False) == []
    assert client.get_many(["x", "y", "z"]) == {"x": b"1", "y": b"2"}
    assert client.touch("x", 100, noreply=False) and not client.touch("z", 100, noreply=False)
    assert client.delete("x", noreply=False) and not client.delete("x", noreply=False)
    assert client.delete_many(["y", "k"])

    # Two clients have read the same; the second to write loses.
    client.set("n", b"1")
    _, unique = client.gets("n")
    assert client.cas("n", b"2", unique, noreply=False) is True
    assert client.cas("n", b"3", unique, noreply=False) is False
    assert client.cas("none", b"3", unique, noreply=False) is None
    assert client.get("n") == b"2"


for client in (
    Client(server),
    Client(server, no_delay=True, default_noreply=False),
    PooledClient(server, max_pool_size=4),
    HashClient([server]),
):
    commands(client)

client = Client(server)
assert b"workbook" in client.version()
assert client.stats()[b"curr_items"] >= 1
client.set("empty", b"")
assert client.get("empty") == b""

large = Client(server, serde=serde.pickle_serde)
value = {"list": list(range(50_000))}
large.set("large", value)
assert large.get("large") == value

# Too large: an error, and the connection goes on.
try:
    client.set("k", b"x" * (2 << 20), noreply=False)
    raise AssertionError("2 MiB were stored")
except MemcacheServerError:
    pass
try:
    client.get("a key with spaces")
    raise AssertionError("a key with spaces was sent")
except MemcacheClientError:
    pass
assert client.get("empty") == b""
print("four kinds of clients, 20 commands each, cas, pickled values")
