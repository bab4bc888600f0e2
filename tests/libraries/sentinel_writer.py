"""Sets KEY every 50 ms through redis-py, for at most two minutes. SentinelClientsTest runs it.

Usage: python3 sentinel_writer.py KEY SENTINEL_PORT...
"""

# mypy: allow-untyped-calls

import sys
import time

from redis import RedisError, Sentinel

key, *ports = sys.argv[1:]
sentinels = [("127.0.0.1", int(port)) for port in ports]
sentinel = Sentinel(sentinels, socket_timeout=1, sentinel_kwargs={"socket_timeout": 1, "retry": None})
master = sentinel.master_for("mymaster")
deadline = time.monotonic() + 120
while time.monotonic() < deadline:
    try:
        master.set(key, "1")
    except RedisError as error:
        print(time.strftime("%X"), repr(error), flush=True)
    time.sleep(0.05)
