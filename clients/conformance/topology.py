"""The deployments on which the scenarios run. docs/reference/topologies.md describes them."""

import asyncio
import base64
import binascii
import re
import secrets
from collections.abc import AsyncIterator
from contextlib import ExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from scenario import Error, Failure
from servers import ADMIN_KEY, CHECKOUT, Server, await_leader, cluster, single_server

TOPOLOGIES = ("single", "event-loops", "follower", "sharded")
_SLOTS, _SLOTS_PER_SHARD = 16_384, 256


def has_difference(topology: str, difference: str) -> bool:
    """Whether the manual says that the topology differs from a single server in this way."""
    page = (CHECKOUT / "docs/reference/topologies.md").read_text("utf-8")
    if not (row := re.search(rf"^\| `{difference}` \| ([^|]+) \|", page, re.MULTILINE)):
        raise Failure(f"the manual lists no difference {difference}")
    return f"`{topology}`" in row[1]


class ShardMover:
    """Migrates shards between two groups, one at a time. Confined to the event loop."""

    def __init__(self, server: Server) -> None:
        self.server = server
        """The only member of group 2."""
        self.moves = 0
        self.lock = asyncio.Lock()
        """Held during a migration."""
        self._queue = asyncio.Lock()
        """Migrations wait here, so that a failover gets the lock after at most one of them."""
        self._in_second_group: set[int] = set()

    async def move(self, name: str) -> None:
        """Migrates the shard of a name to the other group."""
        tag = re.search(r"\{(.+?)\}", name)
        shard = binascii.crc_hqx((tag[1] if tag else name).encode(), 0) % _SLOTS // _SLOTS_PER_SHARD
        async with self._queue, self.lock:
            group = 1 if shard in self._in_second_group else 2
            if isinstance(result := await self.server.command("cluster.move", {"shard": shard, "group": group}), Error):
                raise Failure(f"shard {shard} has not moved to group {group}: {result}")
            self._in_second_group ^= {shard}
            self.moves += 1


@dataclass(frozen=True)
class Deployment:
    topology: str
    members: list[Server]
    """The single server, or the members of group 1 with the first leader last."""
    mover: ShardMover | None = None


@asynccontextmanager
async def deploy(
    topology: str, folder: Path, for_failover: bool, hook_url: str = "", with_jobs: bool = False
) -> AsyncIterator[Deployment]:
    """Starts the servers, and waits until they take writes. A failover needs three members in any topology."""
    folder.mkdir()
    settings = ["server.event_loops=4"] if topology == "event-loops" else []
    if for_failover and not with_jobs:
        settings += ["logs.enabled=false", "jobs.enabled=false"]
    if hook_url:
        settings += _accounts_and_hook(folder, hook_url)
    with ExitStack() as running:
        if topology in ("single", "event-loops") and not for_failover:
            server = running.enter_context(single_server(folder, settings))
            await server.await_writes()
            yield Deployment(topology, [server])
            return
        names = ["n1", "n2", "n3"] if for_failover or topology == "follower" else ["n1"]
        members = running.enter_context(cluster(folder, names, settings))
        leader = await await_leader(members)
        mover = None
        if topology == "sharded":
            mover = ShardMover(running.enter_context(cluster(folder, ["m1"], settings))[0])
            await _add_group(leader, mover.server)
        yield Deployment(topology, sorted(members, key=lambda member: member is leader), mover)
        if mover:
            print(f"shards have migrated {mover.moves} times")


def _accounts_and_hook(folder: Path, hook_url: str) -> list[str]:
    (folder / "key").write_text(ADMIN_KEY)
    (folder / "secret").write_bytes(b"whsec_" + base64.b64encode(secrets.token_bytes(32)))
    return [
        f"auth.admin_key_file={folder / 'key'}",
        f"realtime.hook_url={hook_url}/",
        f"realtime.secret_file={folder / 'secret'}",
        "realtime.namespaces={hooked.: {subscribe_hook: true}}",
    ]


async def _add_group(leader: Server, empty: Server) -> None:
    await empty.await_success("kv.dbsize", {})
    (group,) = (await empty.await_success("cluster.groups", {}))["groups"]
    await leader.await_success("cluster.add_group", {"nodes": ",".join(group["members"])})
    await empty.await_writes()
