package io.synap.bench.report;

import java.util.Locale;

/** The benchmark suites, each with a heading and a Markdown description of its methodology. */
public enum BenchmarkSuite {
    KV("Benchmarks: key-value store", """
        - **Throughput** is driven by redis-benchmark: 50 clients, 1,000,000 random keys that all exist, values of 64
          bytes. Synap gets each load for four seconds first. A round then takes about a second for each server.
          The generator's single thread is often the bottleneck. So **server CPU
          per operation** (user and system time of the server's process, until it is idle again) says more than
          throughput, and is more stable on a shared machine. The processes that Redis forks for saving are not counted,
          in its favour. What is said of Redis here also applies to Valkey.
        - **p64**, **p16** and **p1** name the pipeline depth, and have no persistence. In **aof** all servers fsync each
          second, in **always** before each reply.
        - **clients-always** and **clients-everysec** have these two policies with 1, 50 and 500 clients. Their GETs run while five more
          clients SET random keys of the same key space, and the CPU time per GET includes those SETs.
        - Redis runs with `--save ''`, so that it takes no snapshots, and with `--appendonly` as the row says.
        - **memory**: `VmRSS` without persistence, after the same number of SETs. Heap and pauses are from the JVM's
          unified log. Pauses are those during the mixed load: 80 % GET, 20 % SET, eight connections, pipeline 16, as
          fast as the server answers.
        - **stores** has one generator for all servers, also for those with another protocol: eight blocking connections
          in the benchmark's process each send 16 requests for random keys and wait for the replies. Every value that is
          read is compared with the one that was set. No server has persistence. Each gets up to 1,000,000 keys of 16
          bytes with values of 64 bytes, and then the row's load to warm up: 12 seconds for Hazelcast and Infinispan.
          - memcached: the text protocol, a pipeline of `set`, and one `get` for 16 keys. It has its four threads, and
            4 GB as its limit, so that it evicts nothing.
          - Hazelcast: one member, pipelines of `IMap.set` and `IMap.get` with byte arrays, in its binary client protocol.
          - Infinispan: its RESP endpoint with the default local cache, without the rest of Infinispan Server.
          - Hazelcast and Infinispan run on the benchmark's JDK with G1 and up to 2 GB of heap. Their memory per key is
            the growth of the live objects after a full collection. That is in their favour: their processes need more.
            For the others it is the growth of `VmRSS`, which for Synap includes compiled code and its heap.
        - **latency** is an **open loop**: requests are sent on a fixed schedule, whether or not earlier ones were
          answered. Latency counts from the scheduled time, so a stall counts for every request that it delayed (no
          coordinated omission). The generator sleeps about 50 µs between turns, which is part of every latency for all.
          It has 16 connections and 100,000 keys, and a fifth of the requests are SET. The rate doubles from
          25,000 a second until it is not **sustained**, which means that the median latency exceeds 5 ms. Three more
          rates find the limit within 9 %. A rate runs for up to 0.4 s a round, and the curves join all rounds. At
          high rates several requests share a packet, as in a pipeline. The generator also measures how late it sends. If
          that is more than a quarter of the median latency, the limit is the generator's, and a note says so.
          The table's percentiles come from rounds of 3 s at the first rate, before that search. All servers get the same warm-up.
        - **one-client**: one connection sends a request and waits for its reply. The servers take turns of a second, and the
          first five turns of each command are the warm-up.
        - **growing**: the open loop sends 25,000 SETs a second, each of another key. All servers fsync each second, and Redis does not
          rewrite its log. Each gets 400,000 keys and 10 s of warm-up, and then six turns of 5 s. The percentiles cover all
          30 s, so each figure is one sample, whatever `--rounds` says.
        - A row fails, and has no figure, if there are error replies, missing keys, a wrong number of keys, or fewer
          processed commands than were sent.
        - `synap bench kv` also measures the rows of [size](benchmarks-size.md), [collections](benchmarks-collections.md)
          and [http](benchmarks-http.md). Their methods are described there.
        """),
    SIZE("Benchmarks: keyspace growth, restarts and snapshots", """
        - **growth**: one load grows from 10,000 to 10,000,000 keys. At each size, memory is `VmRSS` divided by the
          keys, and eight connections send GET, and then SET, of random keys.
        - **restart**: from the start of the process (for Synap, of the launcher script) to the first correct answer to
          a GET, which is sent every millisecond. Synap restarts from a snapshot with nine tenths of the keys and the
          log of the last tenth, Redis from the RDB file of SAVE, without a log.
        - **snapshot** is an open loop, like the row *latency* of the keys. All servers keep a write-ahead log with an fsync each
          second.
        - **stalls**: one client sends a command on a million keys, members or messages. A second client of the same event loop sends a
          GET each millisecond, and the row shows its longest wait. Each figure is one sample. Valkey does not rewrite its log.
        """),
    MEMORY("Benchmarks: memory and eviction", """
        - *Growth* is `VmRSS` three seconds after the load, minus that of the same server three seconds after its start.
          For Synap it includes the JIT compiler and the heap, and its periodic trim of the C library's heap runs before
          both readings. Each figure is one sample. The peers have their defaults, so they do not defragment.
        - The rows **-no-thp** disable transparent huge pages for the servers, with `prctl`. The others use the machine's mode.
        - **values**: fresh servers without persistence get the same strings, spread evenly over the databases (DB). Sizes are
          log-normal with σ = 1.5, up to 1 MiB. The title has their sum. *Filled* has a median of 700 bytes. *Larger* then
          replaces three quarters of the keys, in random order, by as many bytes with a median of 2,800. *Smaller* does that
          again with a median of 350.
        - **queues**: messages have 100 bytes, and the servers fsync each second. *Messages* are in one queue. *Queues* have
          one message each. The peers use lists.
        - **hit-ratio**: a client reads 1,000,000 keys with a Zipf exponent of 0.9, and sets each missing one to 1,000 bytes.
          `maxmemory` is 48 MiB. All servers get the same requests at the same time, at most 40,000 a second: 300,000 as a
          warm-up, and then 500,000. With the *dominant hash tag*, four of five keys are in one shard of Synap.
        """),
    COLLECTIONS("Benchmarks: collections", """
        - Servers, rounds, ratios and the generator are as for the throughput of [the key-value suite](benchmarks.md). A round has
          500,000 commands.
        """),
    QUEUE("Benchmarks: queues", """
        - **The load generator** is the same for all servers: a closed loop of blocking connections, one thread each, in the
          benchmark's process. Messages have 100 bytes. It shares the machine, so **server CPU per message** (user
          and system time of the server's process) says more than throughput. The note below a
          row has the generator's own CPU for each server.
        - Clients: Synap and Redis use the same plain RESP connection, RabbitMQ `com.rabbitmq:amqp-client` and NATS
          `io.nats:jnats`, their own libraries.
        - All servers of a throughput row have the same fsync policy: before each confirm in **durable** and **always**,
          each second in **everysec**. A RabbitMQ quorum queue always syncs. A classic queue has no fsync setting, so it
          is only in **memory**. NATS needs version 2.10 for `sync_interval`.
        - **durable**, **everysec**: on one queue publishers send 32 messages and wait until all are confirmed, while consumers take
          up to 32 and acknowledge them. The number of messages in flight is limited, so that neither side runs ahead.
          A message counts when it is acknowledged. The row fails if a confirmed message is never received, or one is
          received twice.
          - Synap: `QMPUBLISH` 32, `QRECEIVE COUNT 32`, `QACK` 32.
          - RabbitMQ: persistent messages, 32 outstanding confirms, prefetch 32, one multiple ack for 32. The quorum
            queue has one member.
          - Redis list: `RPUSH` of 32, 32 × `LMOVE` to the consumer's own list in a pipeline, `LTRIM` of that list as
            ack.
          - NATS JetStream: file storage, 32 outstanding publish acks, pull
            fetch of 32, each message acknowledged explicitly.
        - **always**: 50 publishers with one connection each send a message and wait for its confirm. There are no consumers.
        - **memory**: `VmRSS` with this many messages and no consumers, minus that of the same server when empty,
          divided by the messages. It includes everything that the server allocated while it worked. For brokers that
          keep messages on disk it includes only what is in memory.
        - **jobs-awaited**: one Node.js process starts a [job](../../docs/guides/jobs.md), waits for its result, and starts the next, 100
          times in parallel. It also runs the worker, whose handler returns a number from the payload. Synap has `fsync: always`,
          and is used with `runAndWait` of the TypeScript client over the package `ws`, without compression. BullMQ 6.9 runs
          on Valkey with `appendfsync always`, and is used with `add` and `waitUntilFinished`. Both keep the last 1,000 jobs. The row fails if
          a result is wrong.
        - **jobs-backlog**: the same clients and servers. One type holds a million jobs with payloads of 100 bytes, which are due in
          30 days. The memory is the growth of `used_memory`. Then 2,000 new jobs are awaited, and 2,000 delayed ones are looked up, one at a time.
        - **jobs-memory**: the load of *jobs-awaited* on Synap alone. *Data* is `used_memory`, and the heap is measured after a full garbage
          collection. The row fails if a room is added, or if either grows by 1.5 MiB.
        - **depth**: one server has a queue with 5,000 messages and one with the number shown. Messages are published to
          and received from each in turns, so the depth stays the same. Restarts are from a snapshot of nine tenths and
          the log of the rest, from the start of the launcher until `QLEN` returns the right number.
        """),
    STREAM("Benchmarks: event streams", """
        - **The load generator** is the same for all servers: a closed loop of blocking connections, one thread each, in the
          benchmark's process. Events have 100 bytes. It shares the machine, so **server CPU per event** (user and
          system time of the server's process) says more than throughput. The note below a row
          has the generator's own CPU for each server. The processes that Redis forks for saving are not counted, in its
          favour.
        - Clients: Synap and Redis use the same plain RESP connection and commands, NATS `io.nats:jnats`.
        - **append**: `XADD room * data <100 bytes>` in pipelines of 16 to one room, fsync each second. NATS JetStream:
          file storage with `sync_interval: 1s`, 16 outstanding acks.
        - **Kafka** is one process in KRaft mode, with the JVM options of its start script, and 12 to 60 s of warm-up. The
          topic has one partition, because a room has one order. The client is a plain connection with Kafka's protocol.
          It sends the 16 events as one record batch with `acks=all`, without compression or idempotence. A fetch
          returns one batch of 100, which Kafka sends from its file without decoding it.
        - **KafkaProducer** is the same broker with Kafka's own Java producer and its defaults (`acks=all`,
          idempotence). Each publisher has a producer, sends its batch and calls `flush`. **bulk** is *append* with two
          publishers and batches of 512, because Kafka is designed for large batches.
        - By default Kafka leaves syncing to the operating system and relies on replicas. Here it has one replica and
          `log.flush.interval.ms=1000`. So it confirms before it syncs, and a power cut loses about a second, as with
          `everysec`. It keeps events in files: its `VmRSS` does not contain the page cache, and grows only until its
          heap of 1 GB has been used once. So its figure in **memory** is not a cost per event.
        - **read**: `XRANGE room (last + COUNT 100`. Each connection reads the whole room repeatedly. Every reply is
          read completely and its events are counted.
        - **memory**: `VmRSS` with this many events, minus that of the same server when empty, divided by the events.
        - **latency**: the open loop of [the key-value suite](benchmarks.md) with `XADD` of 64 bytes to eight rooms, which are deleted
          after each rate. It measures only the servers that speak the Redis protocol.
        - **growing**: as in the key-value suite, with `XADD` to eight rooms that keep all events.
        """),
    HISTORY("Benchmarks: history on disk", """
        - Events are numbered orders in JSON of 1,000 bytes, with random ids and a signature. Readers compare every byte.
          Rooms have a `memory_bytes` of 16 MB, and all servers sync each second. Only Synap compresses. Generator and
          peers are those of [the streams](benchmarks-stream.md).
        - **capacity**: one room, with `memory.max` 512 MB. Peak memory is `VmHWM`. A restart follows a clean stop.
        - **small-rooms**: `XADD` to 20,000 rooms in turn, which gives the smallest files, with `memory.max` 256 MB and
          `persistence.history.room_memory_bytes` 1 MB. The data folder includes snapshots and log, in whole disk blocks.
          **small-memory** is the same with 2,000 rooms of 1,000 events in 16 MB, which needs merges of the files.
        - **append**: a round is a tenth of the events. The room *without history* trims to 16 MB. Kafka gets each pipeline
          as one record batch. A round ends with a `syncfs`, so that no server leaves its events in the page cache.
        - **read**: one consumer, with `XRANGE COUNT 500` or as an ordered push consumer of NATS. *Cold* follows the
          eviction of the server's files from the page cache, and *warm* follows that.
        - **get**: an open loop of GETs. The *paced* reader takes 50 MB a second, the *unpaced* one competes with server
          and generator for the cores; CPU includes their reads. For *hung*, FIFOs replace the files of a room, and eight
          reads block until they time out.
        - **full-disk**: random events of 8 KB, 1 % of them dead letters, fill a private tmpfs of 128 MiB up to its reserve.
          The room keeps 4 MB in memory. Log segments have 4 MB, and `SAVE` trims them during the fill only. After
          retention is lowered, the disk has recovered when the files have shrunk by 8 MiB and an append succeeds.
        """),
    PUBSUB("Benchmarks: pub/sub", """
        - **The load generator** is the same for all servers and runs in the benchmark's process: one
          thread publishes on one connection, another reads the connections of all subscribers. Messages are encoded in
          advance, and received bytes are compared with the expected ones instead of being parsed. The reader sleeps 0.2
          ms between turns, so that one read returns many messages. The note below a row has the generator's own CPU.
        - **Server CPU per delivery** (user and system time of the server's process) says more
          than deliveries per second, which the round trips of one connection limit.
        - No server has persistence.
        - The publisher sends 16 messages of 100 bytes, waits for their answers and sends the next 16. Synap and Redis
          answer each `PUBLISH`. NATS does not, so a `PING` follows each 16 messages, and the publisher waits for its
          `PONG`. It also waits while the slowest subscriber is more than 4 MB behind, so that no server disconnects it
          or drops messages.
        - A delivery is one message received by one subscriber. The row fails if a delivery is missing, duplicated, out
          of order or different. At the end each subscriber requests one more answer, so that no message is still on its
          way.
        - Clients: Synap and Redis use the same RESP2 commands, NATS its text protocol with core subscriptions.
        - **resp-1**, **resp-10**: one channel.
        - **patterns**: ten subscribers with the same 1,000 patterns `news.00042.*`, of which one matches (`PSUBSCRIBE`;
          in NATS the same subjects with a wildcard).
        - **many-channels**: one subscriber with 10,000 channels, to which messages are published in turn.
        """),
    HTTP("Benchmarks: HTTP", """
        - **http**: wrk reads and writes one key with 64 bytes, on 50 connections without a pipeline. Redis and Valkey have
          no HTTP, so the CPU time of an HTTP GET stands beside that of their own GET of the same key, which
          redis-benchmark sends in the same way. The servers take turns, and a figure is the median of its rounds.
        - **bare**: the same load beside a Vert.x handler that reads and writes a `ConcurrentHashMap`, and sends only the content
          type and length. The speed of a shared machine changes within seconds, so compare the ratio.
        - **first-seconds**: GET from the moment at which the server is ready, beside the same process when it is warm.
          The result depends on the AOT cache.
        - **latency**: the open loop of [the key-value suite](benchmarks.md), from 10,000 requests a second on. A request does not
          wait for the response to the one before it, so high rates use the pipelining of HTTP/1.1.
        - **monitor**: the cost of [recording the server's own requests](../../docs/guides/api-monitoring/README.md), with storage and aggregation. A
          recorded key and another one take turns on one server.
        """),
    LOGS("Benchmarks: logs", """
        - Each row starts a server with default settings except for `everysec`, and uses only its public API. The client shares
          the machine. A time is the median of the requests that one client sends
          in 150 ms, after a round that is not counted.
        - The lines are generated from a seed: 14 kinds of messages of seven services, with random numbers, addresses and
          ids. Real logs have more patterns, and usually compress better.
        - **lines**: four senders post a day of logs, a million lines unless `--keys` says otherwise, 4,000 in a request.
          The rate counts until the worker has committed the lines, the CPU time until the index has them too. Searches,
          LogQL and exports read these lines. The row fails if a line is missing or an answer is partial.
        - **tail**: 100 lines every 10 ms. A line is timed from the scheduled time of its request to its event.
        - **files**: the upload of a file into a project of its own, its analysis, and questions about the result.
        - **upload**: a generated application log of 1 GB and three days is uploaded to a server with `memory.max` 256 MB, and analysed.
          It has threads, loggers, stack traces and random values. `--quick` takes 100 MB and 64 MB.
        - **mine**: the command [`synap logs mine`](../../docs/guides/logs/patterns.md) writes the patterns of 500,000 lines, without a server.
        - **requests**: four senders post batches of 1,000 [records](../../docs/guides/api-monitoring/README.md) of 400 endpoints.
        - **jobs**: the server answers when a [job](../../docs/guides/jobs.md) is on disk, so these figures depend on the disk.
        """),
    FEATURES("Benchmarks: feature overhead", """
        - **tls**, **auth**, **rate-limit**, **tracing**: a server with the feature and one without take turns under the same
          load from 50 connections. Two processes differ by some percent even if
          their settings are the same. The rate limit is never reached, and the spans go to a collector that drops them.
        - **lists**: the median time of a request whose work grows with the number of queues, patterns or projects.
        - **idle**: empty servers with persistence and without requests, from 16 seconds after their start.
        """),
    WEBSOCKET("Benchmarks: WebSockets", """
        - The server runs on the same machine as the generator, with default settings except for ports, `everysec` and, for many
          connections, `http.connections_max`.
        - **The load generator** is one thread in the benchmark's process. It reads all WebSockets,
          answers pings, and searches the bytes of a frame instead of parsing JSON. It sleeps 0.5 ms between turns, so
          that not every frame wakes it; this is part of every latency. The note below a row has its own CPU. The row
          fails if the server closes a WebSocket.
        - **room-1000**: 1,000 WebSockets follow one room at `/ws/streams/{room}`. One connection appends 100 events of
          100 bytes a second with `XADD`, on a fixed schedule, with an fsync each second. Latency is the time from the
          scheduled append until the frame is read, for each of the 100,000 deliveries a second. It includes the
          generator's own turn through 1,000 sockets. Events are numbered: each must reach every WebSocket once and in
          order.
        - **idle-20000**: WebSockets at `/ws` that send only pongs. `VmRSS` after connecting and a minute later, minus
          that of the same server after 500 other connections were opened and closed, divided by the connections.
          Without persistence.
        - **subscribers-18000**: WebSockets that follow one room. The growth of `VmRSS` since the server's start, divided
          by the subscribers. It includes the JIT compiler and garbage, but not the kernel's socket memory.
        - **broadcast-10000**: WebSockets without compression subscribe to one channel, room or core NATS subject. A TCP
          client publishes 1 or 16 messages of 100 bytes, and the next ones when all subscribers have them. Each
          must arrive once and in order. Another TCP client sends 200 PINGs a second, timed from their schedule. The
          servers run one after the other, because of the limit on open files. The same NATS samples stand beside
          channels and rooms, although only a room stores its events.
        - **reconnect-10000**: all subscribers of a room drop their sockets and miss 20 events. They reconnect at once
          with their cursors, without jitter or authentication, while ten events a second are appended. The row fails
          if a client is refused, or if an event is lost, repeated or reordered.
        - **queue**: one WebSocket with `queue.subscribe`, 100 messages of 100 bytes in a frame, at most 1,000
          unacknowledged ones, and one `queue.ack` for each frame. The queue is filled over RESP before. The time is
          from the subscription to the answer to the last ack. Every message must arrive once, and the queue must be
          empty at the end. fsync each second.
        - **bare**, **first-seconds**: as in [the HTTP suite](benchmarks-http.md#method), with `kv.get` on 50 WebSockets and a
          generator that does not pause.
        """),
    CLIENT("Benchmarks: the Java client", """
        - One Synap server with default settings except for ports and `everysec` runs on the same machine as the
          clients. Each library opens one connection to it in the benchmark's process: Synap's client a WebSocket,
          Lettuce the Redis protocol. The libraries are measured in turns.
        - **kv**: one thread calls `set` or `get` while at most 1,000 calls wait for their answers. The callback of each
          call checks its answer. Lettuce is measured with its defaults, where each call is written at once, and
          *flushed*: automatic flushing is off, and the caller flushes after 64 calls and before it has to wait. Synap's
          client batches automatically, and its `set` has a session sequence number for idempotent retries.
          "One by one" is the median time of a `get` that the calling thread waits for. CPU is the user and system time
          of each process.
        - **worker**: one worker processes messages of 100 bytes in batches and acknowledges them. They were published
          before. The time is from its start until the last acknowledgement. Every message must be processed once, and
          the queue must be empty at the end.
        """),
    SCALING("Benchmarks: scaling", """
        - [Scaling](../../docs/operations/scaling.md) explains the model that these figures feed. Each is measured once, without other servers.
        - **server**: one server without persistence gets keys, queues, groups and idle connections, one kind after the
          other. *Heap* is the size of the live objects after a full garbage collection, *data* is `used_memory`. The sum
          of the costs predicts both for ten times as many, which are then added and measured.
        - **nodes**: a single server, and then one, two and three shard groups of three members, on this machine and without
          clients. The figures are means of all nodes. CPU leaves out the JIT compilers. Connections and traffic are from
          `ss`, without the headers of TCP. Then the first leader gets 1,000 messages for a channel without subscribers.
        - **loops**: one server with `everysec` gets requests for 500,000 keys, in rounds on one event loop and on all. Pipelines of 2,048
          are encoded in advance. On two cores the generator and the log writer preempt the loops, so compare CPU time.
        """),
    SOAK("Soak run", """
        - [The soak run](soak.md) describes the load, the kills and the checks.
        - A step is a write and the check of an earlier one. Its time counts from the moment at which the schedule wanted
          it. Steps during the warm-up, around a kill and while a sample is taken are left out.
        - Growth is the median of the last third of a process' samples after its warm-up, minus that of the first third.
        """),
    REPLICA("Benchmarks: replication lag and overhead", """
        - Primary, replica and generator share the machine's cores. All kinds of server keep a write-ahead log with an fsync each
          second. A replica begins with `REPLICAOF`. A row fails unless the replica has the primary's keys at its end.
        - **lag**: an open loop sends 50,000 SETs a second. Another client sets a key every 5 ms, and reads it from the
          replica until the value is there. The lag is the time from the primary's reply to that of the replica.
          The client pauses 0.2 ms between reads. The kinds of server take turns, after four rounds of warm-up each.
        - **cost**: redis-benchmark with 50 clients, against a primary with a replica and one without. CPU is that of the
          primary alone. The replica takes its time from the same cores, which lowers the throughput too.
        - `synap bench replica` also measures the rows of [sync](benchmarks-sync.md). Their methods are described there.
        """),
    SYNC("Benchmarks: full sync and slow replicas", """
        - Servers, rounds and ratios are as for [the replicas](benchmarks-replica.md).
        - **sync**: an empty replica copies the primary's keys while an open loop sends 20,000 requests a second, a fifth
          of them SET. The copy is measured from `REPLICAOF` until the replica answers reads. Synap sends a snapshot that
          was taken before, whose time is shown apart. Redis creates its snapshot while it sends it.
        - **slow**: the replica's connection passes 1 MB a second, and the primary writes twice as much to its log. The
          figure is the greatest growth of the primary's `VmRSS`, after the same load without a replica. The note
          has the duration; `--seconds 40` makes it ten minutes.
        """),
    CLUSTER("Benchmarks: Raft cluster", """
        - Each cluster has three members, which share the machine's cores and its disk. A write is fsynced on a quorum
          before it is acknowledged. CPU is that of all three processes. There is no network latency.
        - In *set* every cluster gets the same warm-up: 20 times `--seconds` with 50 clients, and as long with one.
          Before the other throughput rows Synap gets
          two minutes of load, and RabbitMQ four seconds. The clusters whose turn it is not stay running.
        - **set**: 50 connections to the leader each set a new key to 64 bytes, and wait for the reply. Synap is sent
          SET, etcd Put over gRPC; both clients are plain sockets with one thread each. The row fails unless the server
          has all keys. The *baseline build* is the Synap of `--against-home`. The same clusters then get 1,000 writes a
          second for 30 s, whose latency counts from the scheduled time, and last the writes of *one client*, in five
          turns of one second for each round.
        - Each round of *set* also starts a fresh cluster. It *serves* when all members are ready and one is the leader.
          One client writes for the *first 10 s* from then on. Each Synap build uses the AOT caches that it has.
        - The **warm-up** in *set* follows the first 10 s of the last fresh cluster, in windows of 4.5 seconds. The
          figure at 30 s is the last window that has ended by then. Steady throughput is the median of the rounds or of
          the last five windows, whichever is higher.
        - Hazelcast, if it is among the peers, is not durable: it acknowledges when two members have the value in
          memory. Each `IMap.set` goes to the key's owner.
        - **transactions**: 50 connections to the leader each send a transaction, and wait for the reply. It requires that
          a key is absent, and sets three new keys to 64 bytes. Synap is sent `transaction.run` over HTTP, and etcd Txn
          over gRPC. The row fails unless the server has all keys.
        - **queue**: the row *durable* of [the queues](benchmarks-queue.md), with a quorum queue of three members. Synap
          commits each receive and each ack before it replies. RabbitMQ pushes messages, and does not confirm acks.
        - **failover**: the time from SIGKILL (*killed*) or SIGSTOP (*silent*) of the leader to the first committed
          write. A write starts every 25 ms on a new connection to a surviving member, so no client timeout is included.
          There is no other load. Election timeouts are each server's defaults. NATS has a stream with three replicas
          and `sync_interval: always`, and the stream's leader fails.
        - **kills**: 1,000 WebSockets on the two followers subscribe to a room that gets up to 10 events a second. The
          leader is killed and restarted, ten times for each round. Before the next kill, the subscribers of the new
          leader resume on the restarted member with their cursors; that is not counted as a disconnect. The row fails
          unless each event that was acknowledged, or delivered to anyone, reaches every subscriber once and in order.
        - **subscribers**: the leader's established TCP connections before and after 5,000 WebSockets subscribe on the
          followers. Then each member has 1,000 subscribers. CPU includes the replication of the events, and leaves out
          the JIT compilers.
        - **keys** shows the cost of consensus, so durability differs: the single server syncs each second.
          redis-benchmark has 50 clients and 1,000,000 keys. The writes beside the reads are an open loop on four
          connections; their CPU time is counted with that of the reads.
        - **quota**: one client with a quota of 1,000 requests a second reads on twelve connections, with the grid and
          `cluster.reads: member`. Even load offers each member 1,000 a second, skewed load 2,400, 500 and 100.
        - **idle**: an empty cluster without requests, from 60 seconds after its election. Memory is the leader's RSS.
        - The rows **distance-**… put a TCP proxy between the nodes, which delays each direction by half a round trip.
          The peers get the same proxy. It acknowledges segments at once, so it hides slow start and the limits of TCP's
          window. Clients connect without delay. A row fails if a connection between nodes bypasses the proxy. The
          warm-up has no delay. Latency is divided by the round trip, so at 2 ms it mostly shows the CPU and the disk.
        - **distance-keys**: the writes of *set*, and linearizable reads. Both ask a quorum for each read, unless
          Synap has `cluster.confirm: lease`. The throughput is that of the best of 128 to 1,024 writers.
        - **distance-queues**: a queue with three replicas, whose clients connect to its leader. Each broker fsyncs before
          it confirms a publish, which is not the default of NATS. Consumers do not wait for the confirmation of an ack,
          except in the metric that says so. There are as many publishers as consumers. One by one, a publisher sends
          at most one message for each round trip. So 64 of them compare latency, and 256 compare CPU time.
        - **distance-groups**: one client writes through a follower, in a cluster of two groups whose JVMs have only the
          C1 compiler. All six nodes are a round trip apart.
        - **distance-elections** counts the terms of a cluster with seven writes a second, while the round trip varies.
        - **growth**: three nodes with 50,000 keys become nine, in three shard groups. The further nodes know only seed
          addresses, the rebalance is automatic, and no command is sent. Meanwhile a Java client writes a key, an event
          to one of 16 followed rooms, and a message for a subscriber in each group, then pauses for 20 ms. The row fails
          if an acknowledged key or event is lost, an event is repeated, or the groups' bytes differ by more than 20 %.
        - **distance-migration**, **distance-replica** and **distance-join** copy one shard of random values: 250,000
          *keys* of 1 KiB, or *small files*, which are 2,000 rooms of 32 KiB that the server has sealed under memory
          pressure. Each copy runs through the proxy, without delay and with it, after one unmeasured copy. There is no
          other load. A *migration* is the request `cluster move` between two groups of three, whose JVMs have only the
          C1 compiler. A replica's *full sync* lasts from `REPLICAOF` until it answers reads. A *join* lasts from the
          start of a member's process with an empty data directory until it is ready. Both receive a snapshot that was
          taken before. The *lag* is measured as for [the replicas](benchmarks-replica.md).
        - **grid**: means of 3 and 9 idle nodes over 30 seconds, without and with the grid. Traffic is from `ss`, with
          Hazelcast's heartbeats and without TCP headers. CPU leaves out the JIT compilers. In *growth* and *grid*, each
          JVM has a heap of 256 MB and only the C1 compiler.
        """);

    private final String heading;
    private final String methodology;

    BenchmarkSuite(String heading, String methodology) {
        this.heading = heading;
        this.methodology = methodology;
    }

    /** The suite's name on the command line and in file names. */
    public String id() {
        return this == WEBSOCKET ? "ws" : name().toLowerCase(Locale.ROOT);
    }

    String heading() {
        return heading;
    }

    String methodology() {
        return methodology;
    }
}
