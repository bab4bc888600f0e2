package io.synap.bench.harness;

import io.synap.bench.report.PerformanceTarget;
import java.util.Map;

/**
 * The performance targets by metric id. They appear only in terminal and JSON output. Thread-safe, no state.
 *
 * <p>An id names the scenario, the operation, optionally the compared server, and the metric. In ids, p1, p16 and p64
 * are pipeline depths, whereas p99 and p999 are percentiles. "cpu" is server CPU per operation, "resident" is RSS in
 * MiB, and "stretch" is the latency during background work divided by the normal latency.
 */
final class PerformanceTargets {
    private static final Map<String, PerformanceTarget> TARGETS = Map.ofEntries(
            ratio("p64.set.p64.throughput", 2.3),
            ratio("p64.set.p64.cpu", 1 / 2.3),
            ratio("p64.get.p64.throughput", 2.3),
            ratio("p64.get.p64.cpu", 1 / 2.3),
            ratio("p16.set.p16.throughput", 1.7),
            ratio("p16.set.p16.cpu", 1 / 1.7),
            ratio("p16.get.p16.throughput", 1.7),
            ratio("p16.get.p16.cpu", 1 / 1.7),
            ratio("collections.incr.throughput", 1.3),
            ratio("collections.incr.cpu", 1 / 1.3),
            ratio("collections.sadd.throughput", 1.3),
            ratio("collections.sadd.cpu", 1 / 1.3),
            ratio("collections.hset.throughput", 1.3),
            ratio("collections.hset.cpu", 1 / 1.3),
            ratio("collections.rpop.throughput", 1.3),
            ratio("collections.rpop.cpu", 1 / 1.3),
            ratio("collections.hset-small.throughput", 1.3),
            ratio("collections.hset-small.cpu", 1 / 1.3),
            ratio("collections.lpush.throughput", 1.3),
            ratio("collections.lpush.cpu", 1 / 1.3),
            ratio("collections.eval.throughput", 1.5),
            ratio("collections.eval.cpu", 1 / 1.5),
            ratio("collections.zadd.throughput", 1.5),
            ratio("collections.zadd.cpu", 1 / 1.5),
            ratio("p1.set.p1.throughput", 1.0),
            ratio("p1.get.p1.throughput", 1.0),
            ratio("p1.set.p1.cpu", 1.0),
            ratio("p1.get.p1.cpu", 1.0),
            ratio("aof.set.p16.throughput", 1.8),
            ratio("aof.set.p16.cpu", 0.6),
            ratio("aof.set.p64.throughput", 1.8),
            ratio("aof.set.p64.cpu", 0.6),
            ratio("always.set.p1.throughput", 1.0),
            ratio("growing.p99", 2),
            ratio("stream.growing.p99", 2),
            ratio("memory.resident", 0.65),
            ratio("memory.added", 0.9),
            absolute("memory.values.excess", 32),
            absolute("memory.values-no-thp.excess", 32),
            ratio("memory.queues.messages.bytes", 1.25),
            ratio("memory.queues-no-thp.messages.bytes", 1.25),
            absolute("memory.queues.queues.bytes", 2048),
            absolute("memory.queues-no-thp.queues.bytes", 2048),
            absolute("memory.hit-ratio.lru.gap", 1),
            absolute("memory.hit-ratio.lru-tagged.gap", 1),
            absolute("memory.hit-ratio.lfu.gap", 1),
            absolute("memory.hit-ratio.lfu-tagged.gap", 1),
            absolute("features.idle.resident", 110),
            absolute("memory.pause.p999", 5),
            absolute("memory.pause.max", 20),
            absolute("memory.heap.max", 256),
            absolute("http.get.cpu", 12),
            ratio("http.get-beside-resp.cpu", 1.0),
            ratio("http.get.bare-vertx.cpu", 1.1),
            ratio("http.put.bare-vertx.cpu", 1.1),
            absolute("http.get.first.share", 50),
            ratio("ws.get.bare-vertx.cpu", 1.1),
            absolute("ws.get.first.share", 50),
            ratio("restart.loaded", 1.0),
            absolute("restart.empty", 1500),
            absolute("snapshot.stretch.p999", 3),
            ratio("queue.durable.rabbitmq-quorum.throughput", 5),
            ratio("queue.always.rabbitmq-quorum.throughput", 3),
            ratio("queue.jobs.bullmq.throughput", 2),
            absolute("queue.memory.bytes", 180),
            absolute("queue.depth.publish.ratio", 0.8),
            absolute("queue.depth.take.ratio", 0.8),
            absolute("queue.depth.cpu.ratio", 1.25),
            absolute("queue.depth.restart.growth", 1.25),
            ratio("stream.append.redis.throughput", 1.5),
            ratio("stream.append.redis.cpu", 0.55),
            ratio("stream.read.redis.throughput", 1.5),
            absolute("stream.memory.bytes", 140),
            absolute("history.capacity.append.resident", 1024),
            absolute("history.capacity.read.resident", 1024),
            absolute("history.capacity.restart", 5000),
            absolute("history.capacity.restart.growth", 2),
            absolute("history.small-rooms.disk", 1.5),
            absolute("history.small-rooms.restart", 15_000),
            ratio("history.append.without-history.throughput", 0.75),
            ratio("history.append.kafka.throughput", 1.0),
            ratio("history.read.cold.nats-jetstream.throughput", 2),
            ratio("history.read.warm.nats-jetstream.throughput", 2),
            absolute("history.get.paced.stretch", 1.2),
            absolute("history.get.hung.stretch", 1.2),
            absolute("logs.upload.records", 1.2),
            absolute("logs.upload.disk", 0.65),
            ratio("pubsub.resp-1.redis.throughput", 1.0),
            ratio("pubsub.resp-1.redis.cpu", 1.0),
            ratio("pubsub.resp-10.redis.throughput", 1.0),
            ratio("pubsub.resp-10.redis.cpu", 1.0),
            absolute("ws.room-1000.p99", 100),
            absolute("ws.room-1000.lost", 0),
            absolute("ws.idle-20000.settled", 12 * 1024),
            absolute("ws.subscribers-18000.active", 8_000),
            ratio("ws.broadcast-10000.channel-1.nats.efficiency", 1.5),
            absolute("ws.broadcast-10000.channel-1.nats.p99", 20),
            ratio("ws.broadcast-10000.channel-16.nats.efficiency", 1.5),
            absolute("ws.broadcast-10000.channel-16.nats.p99", 20),
            ratio("ws.broadcast-10000.room-1.nats.efficiency", 1.5),
            absolute("ws.broadcast-10000.room-1.nats.p99", 20),
            ratio("ws.broadcast-10000.room-16.nats.efficiency", 1.5),
            absolute("ws.broadcast-10000.room-16.nats.p99", 20),
            absolute("ws.queue.throughput", 50_000),
            ratio("client.set.lettuce.throughput", 0.7),
            ratio("client.get.lettuce.throughput", 0.7),
            ratio("client.set.lettuce-flushed.throughput", 0.7),
            ratio("client.get.lettuce-flushed.throughput", 0.7),
            absolute("client.worker.throughput", 100_000),
            ratio("replica.lag.p50", 1.5),
            absolute("replica.lag.p99", 100),
            absolute("replica.cost.p1.kept", 0.85),
            absolute("replica.cost.p16.kept", 0.85),
            absolute("replica.sync.transfer", 100),
            absolute("replica.sync.stretch", 3),
            absolute("replica.slow.growth", 16),
            absolute("logs.export.csv.throughput", 50),
            absolute("logs.export.json.throughput", 50),
            absolute("logs.export.heap", 1.5),
            ratio("cluster.set.etcd.throughput", 3),
            ratio("cluster.transactions.etcd.throughput", 3),
            ratio("cluster.set.baseline-build.cpu", 0.7),
            ratio("cluster.set.start.baseline-build.cpu", 0.6),
            ratio("cluster.set.first-seconds.etcd.p50", 2),
            ratio("cluster.set.one-client.etcd.p50", 0.8),
            absolute("cluster.failover.killed.etcd.median", 0.8),
            absolute("cluster.failover.killed.etcd.max", 2),
            absolute("cluster.failover.silent.etcd.median", 1.5),
            absolute("cluster.kills.disconnected", 0),
            absolute("cluster.subscribers.sockets", 10),
            absolute("cluster.subscribers.leader-share", 40),
            absolute("cluster.idle.member.cpu", 2),
            absolute("cluster.growth.messages.lost", 0),
            absolute("cluster.growth.failed", 0),
            absolute("cluster.distance.migration.keys.40ms.ratio", 2),
            absolute("cluster.distance.migration.small-files.40ms.ratio", 2),
            absolute("cluster.distance.full-sync.keys.40ms.ratio", 2),
            absolute("cluster.distance.full-sync.small-files.40ms.ratio", 2),
            absolute("cluster.distance.join.keys.40ms.ratio", 2),
            absolute("cluster.distance.join.small-files.40ms.ratio", 2),
            absolute("cluster.grid.between.ratio", 0.2),
            absolute("cluster.grid.single.classes", 0),
            both("cluster.distance.write.40ms.etcd.p50", 1.2, 1),
            both("cluster.distance.concurrent-256.40ms.etcd.p50", 1.5, 1),
            both("cluster.distance.concurrent-64.10ms.etcd.p50", 1.5, 1),
            absolute("cluster.distance.follower-write.40ms.etcd.p50", 2.3),
            absolute("cluster.distance.own-group-http.40ms.p50", 2.3),
            absolute("cluster.distance.own-group-websocket.40ms.p50", 2.3),
            absolute("cluster.distance.other-group-http.40ms.p50", 2.3),
            absolute("cluster.distance.other-group-websocket.40ms.p50", 2.3),
            ratio("cluster.distance.throughput.10ms.etcd.throughput", 1.5),
            ratio("cluster.distance.consumers-32.10ms.nats-jetstream.throughput", 1.5),
            ratio("cluster.distance.consumers-32.10ms.rabbitmq-quorum.throughput", 1.5),
            absolute("cluster.distance.jitter.elections", 0),
            ratio("cluster.set.confirm.etcd.p99", 1),
            ratio("cluster.queue.rabbitmq-quorum.throughput", 3.5),
            absolute("cluster.keys.set.single-server.throughput", 100_000),
            ratio("cluster.keys.get.single-server.throughput", 0.8),
            ratio("cluster.keys.mixed.single-server.throughput", 0.6));

    private PerformanceTargets() {}

    static PerformanceTarget of(String metric) {
        return TARGETS.getOrDefault(metric, PerformanceTarget.none());
    }

    /**
     * Defines a bound on Synap's value divided by the compared server's value. It is a minimum if higher is better, and
     * a maximum otherwise.
     */
    private static Map.Entry<String, PerformanceTarget> ratio(String metric, double bound) {
        return Map.entry(metric, new PerformanceTarget.Ratio(bound));
    }

    /** Defines an {@link #absolute} bound and a {@link #ratio} bound, which must both hold. */
    private static Map.Entry<String, PerformanceTarget> both(String metric, double own, double ratio) {
        return Map.entry(
                metric, new PerformanceTarget.Both(new PerformanceTarget.Own(own), new PerformanceTarget.Ratio(ratio)));
    }

    /** Defines a bound on Synap's own value, in the metric's unit. */
    private static Map.Entry<String, PerformanceTarget> absolute(String metric, double bound) {
        return Map.entry(metric, new PerformanceTarget.Own(bound));
    }
}
