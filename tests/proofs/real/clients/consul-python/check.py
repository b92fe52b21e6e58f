"""python-consul, or py-consul, against the registry on the port given. Their own code; both are called `consul`."""

import sys
import threading
import time

import consul

port = int(sys.argv[1])
library = sys.argv[2]


def services(c):
    check = consul.Check.ttl("10s")
    check["DeregisterCriticalServiceAfter"] = "1m"
    assert c.agent.service.register("web", service_id="web-1", address="127.0.0.1", port=8001, tags=["a"], check=check)
    index, found = c.health.service("web", passing=True)
    assert found == [], found
    assert c.agent.check.ttl_pass("service:web-1", "fine")
    index, found = c.health.service("web", passing=True)
    assert [entry["Service"]["ID"] for entry in found] == ["web-1"], found
    assert found[0]["Checks"][-1]["Output"] == "fine"
    assert "web-1" in c.agent.services()
    assert c.agent.self()["Config"]["NodeName"]
    _, all_services = c.catalog.services()
    assert all_services["web"] == ["a"], all_services
    _, nodes = c.catalog.nodes()
    assert len(nodes) == 1 and nodes[0]["Address"] == "127.0.0.1"
    _, instances = c.catalog.service("web")
    assert instances[0]["ServicePort"] == 8001
    assert c.status.leader()

    # One that waits hears of the change, and of the right one.
    def later():
        other = consul.Consul(port=port)
        other.agent.service.register("web", service_id="web-2", port=8002, check=consul.Check.ttl("10s"))
        other.agent.check.ttl_pass("service:web-2")

    threading.Timer(0.2, later).start()
    while len(found) < 2:
        newer, found = c.health.service("web", passing=True, index=index, wait="5s")
        assert int(newer) > int(index), (newer, index)
        index = newer
    began = time.time()
    same, _ = c.health.service("web", passing=True, index=index, wait="1s")
    assert same == index and time.time() - began >= 1.0
    assert c.agent.check.ttl_warn("service:web-2") and c.agent.check.ttl_fail("service:web-2")
    _, found = c.health.service("web", passing=True)
    assert len(found) == 1
    for service in ("web-1", "web-2"):
        assert c.agent.service.deregister(service)
    _, found = c.health.service("web")
    assert found == []


def keys(c):
    assert c.kv.put("dir/a", "1") and c.kv.put("dir/b", "2", flags=7)
    index, entry = c.kv.get("dir/a")
    assert entry["Value"] == b"1", entry
    _, entries = c.kv.get("dir/", recurse=True)
    assert [entry["Key"] for entry in entries] == ["dir/a", "dir/b"]
    _, names = c.kv.get("dir/", keys=True)
    assert names == ["dir/a", "dir/b"]
    assert not c.kv.put("dir/a", "3", cas=0)
    assert c.kv.put("dir/a", "3", cas=entry["ModifyIndex"])
    threading.Timer(0.2, lambda: consul.Consul(port=port).kv.put("dir/a", "4")).start()
    index, _ = c.kv.get("dir/a")
    _, entry = c.kv.get("dir/a", index=index, wait="5s")
    assert entry["Value"] == b"4"
    assert c.kv.delete("dir", recurse=True)
    _, entry = c.kv.get("dir/a")
    assert entry is None


def sessions(c):
    first = c.session.create("first", ttl=10, lock_delay=0)
    second = c.session.create("second", ttl=10, lock_delay=0, behavior="delete")
    assert c.kv.put("lock", "mine", acquire=first)
    assert not c.kv.put("lock", "mine", acquire=second)
    _, entry = c.kv.get("lock")
    assert entry["Session"] == first
    assert c.session.renew(first)["TTL"] == "10s"
    assert c.kv.put("lock", "", release=first)
    assert c.kv.put("lock", "mine", acquire=second)
    assert c.session.destroy(second)
    _, entry = c.kv.get("lock")
    assert entry is None, entry
    _, known = c.session.list()
    assert [session["ID"] for session in known] == [first]
    _, info = c.session.info(first)
    assert info["Name"] == "first"
    assert c.session.destroy(first)
    try:
        c.session.renew(first)
        raise AssertionError("an ended session went on")
    except consul.NotFound:
        pass


client = consul.Consul(port=port)
services(client)
keys(client)
sessions(client)
print(f"{library} {sys.argv[3]}: services, checks, a blocking query, keys, sessions")
