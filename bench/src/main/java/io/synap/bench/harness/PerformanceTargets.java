package io.synap.bench.harness;

import io.synap.bench.report.PerformanceTarget;
import java.util.Map;

/** The targets of all metrics, which only the terminal and the JSON show. Thread-safe, no state. */
final class PerformanceTargets {
    private static final Map<String, PerformanceTarget> TARGETS = Map.ofEntries(
            ratio("p64.set.p64.throughput", 4),
            ratio("p64.get.p64.throughput", 4),
            ratio("p64.set.p64.cpu", 0.28),
            ratio("p64.get.p64.cpu", 0.28),
            ratio("p16.set.p16.throughput", 2.2),
            ratio("p16.get.p16.throughput", 2.2),
            ratio("p16.set.p16.cpu", 0.45),
            ratio("p16.get.p16.cpu", 0.45),
            ratio("p1.set.p1.throughput", 1.15),
            ratio("p1.get.p1.throughput", 1.15),
            ratio("p1.set.p1.cpu", 1.0),
            ratio("p1.get.p1.cpu", 1.0),
            ratio("aof.set.p16.throughput", 1.8),
            ratio("aof.set.p16.cpu", 0.6),
            ratio("aof.set.p64.throughput", 1.8),
            ratio("aof.set.p64.cpu", 0.6),
            ratio("always.set.p1.throughput", 1.1),
            ratio("memory.resident", 0.65),
            own("memory.pause.p999", 5),
            own("memory.pause.max", 20),
            own("memory.heap.max", 256),
            own("http.get.cpu", 12),
            ratio("http.get-beside-resp.cpu", 1.0),
            ratio("http.get.bare-vertx.cpu", 1.1),
            ratio("http.put.bare-vertx.cpu", 1.1),
            own("http.get.first.share", 50),
            ratio("ws.get.bare-vertx.cpu", 1.1),
            own("ws.get.first.share", 50),
            ratio("restart.loaded", 1.0),
            own("restart.empty", 1500),
            own("snapshot.stretch.p999", 3),
            ratio("queue.durable.rabbitmq-quorum.throughput", 5),
            ratio("queue.always.rabbitmq-quorum.throughput", 3),
            own("queue.memory.bytes", 180),
            own("queue.depth.publish.ratio", 0.8),
            own("queue.depth.take.ratio", 0.8),
            own("queue.depth.cpu.ratio", 1.25),
            own("queue.depth.restart.growth", 1.25),
            ratio("stream.append.redis.throughput", 1.5),
            ratio("stream.append.redis.cpu", 0.55),
            ratio("stream.read.redis.throughput", 1.5),
            own("stream.memory.bytes", 140),
            own("history.capacity.append.resident", 1024),
            own("history.capacity.read.resident", 1024),
            own("history.capacity.restart", 5000),
            own("history.capacity.restart.growth", 2),
            ratio("history.append.without-history.throughput", 0.75),
            ratio("history.append.kafka.throughput", 1.0),
            ratio("history.read.cold.nats-jetstream.throughput", 2),
            ratio("history.read.warm.nats-jetstream.throughput", 2),
            own("history.get.paced.stretch", 1.2),
            own("history.get.hung.stretch", 1.2),
            own("logs.upload.records", 1.2),
            own("logs.upload.disk", 0.65),
            ratio("pubsub.resp-1.redis.throughput", 1.0),
            ratio("pubsub.resp-1.redis.cpu", 1.0),
            ratio("pubsub.resp-10.redis.throughput", 1.0),
            ratio("pubsub.resp-10.redis.cpu", 1.0),
            own("ws.room-1000.p99", 100),
            own("ws.room-1000.lost", 0),
            own("ws.idle-20000.settled", 12 * 1024),
            own("ws.queue.throughput", 50_000),
            ratio("client.set.lettuce.throughput", 0.7),
            ratio("client.get.lettuce.throughput", 0.7),
            ratio("client.set.lettuce-flushed.throughput", 0.7),
            ratio("client.get.lettuce-flushed.throughput", 0.7),
            own("client.worker.throughput", 100_000),
            own("replica.lag.p99", 100),
            own("replica.cost.p1.kept", 0.85),
            own("replica.cost.p16.kept", 0.85),
            own("replica.sync.transfer", 100),
            own("replica.sync.stretch", 3),
            own("replica.slow.growth", 16),
            own("logs.export.csv.throughput", 50),
            own("logs.export.json.throughput", 50),
            own("logs.export.heap", 1.5),
            ratio("cluster.set.etcd.throughput", 3),
            ratio("cluster.set.baseline-build.cpu", 0.7),
            own("cluster.set.warm-up.early", 80),
            own("cluster.failover.killed.etcd.median", 0.8),
            own("cluster.failover.killed.etcd.max", 2),
            own("cluster.failover.silent.etcd.median", 1.5),
            own("cluster.kills.disconnected", 0),
            own("cluster.subscribers.sockets", 10),
            own("cluster.subscribers.leader-share", 40),
            own("cluster.idle.member.cpu", 2),
            own("cluster.growth.messages.lost", 0),
            own("cluster.growth.failed", 0),
            own("cluster.grid.between.ratio", 0.2),
            own("cluster.grid.single.classes", 0),
            ratio("cluster.set.confirm.etcd.p99", 1),
            ratio("cluster.queue.rabbitmq-quorum.throughput", 3.5),
            own("cluster.keys.set.single-server.throughput", 100_000),
            ratio("cluster.keys.get.single-server.throughput", 0.8),
            ratio("cluster.keys.mixed.single-server.throughput", 0.6));

    private PerformanceTargets() {}

    static PerformanceTarget of(String metric) {
        return TARGETS.getOrDefault(metric, PerformanceTarget.none());
    }

    private static Map.Entry<String, PerformanceTarget> ratio(String metric, double bound) {
        return Map.entry(metric, new PerformanceTarget.Ratio(bound));
    }

    private static Map.Entry<String, PerformanceTarget> own(String metric, double bound) {
        return Map.entry(metric, new PerformanceTarget.Own(bound));
    }
}
