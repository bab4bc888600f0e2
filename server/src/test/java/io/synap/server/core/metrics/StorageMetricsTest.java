package io.synap.server.core.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.server.Eventually;
import io.synap.server.config.MetricsConfig;
import io.synap.server.core.durability.PersistenceMetrics;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ExpirySweeper;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.kv.KeyspaceMetrics;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.http.PausableFsyncFiles;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metrics of keys, log and snapshots show the state of a real node. */
final class StorageMetricsTest {
    private final MetricSourceRegistry telemetry =
            new MetricSourceRegistry(new MetricsConfig(true, "synap_", Map.of(), false, 100), Path.of("."));
    private final StorageEngine engine = new StorageEngine(new EngineOptions(1, LruLfuMode.NONE, 1 << 20));

    @TempDir
    Path folder;

    @AfterEach
    void close() {
        telemetry.close();
        engine.close();
    }

    @Test
    void keyspaceMetricsAreExportedWithShardAndTypeLabels() throws Exception {
        TestServer server = TestServer.start("persistence.enabled=false");
        DataNode node = server.node();
        try (RespClient client = new RespClient(server.respPort());
                ExpirySweeper expiry = new ExpirySweeper(node, 100, 10)) {
            client.call("MSET", "{a}1", "x", "{a}2", "y");
            client.call("XADD", "room", "*", "a", "b");
            telemetry.add(new KeyspaceMetrics(node, expiry));

            assertThat(lines())
                    .filteredOn(line -> line.contains("synap_kv_keys_total"))
                    .contains("# TYPE synap_kv_keys_total gauge")
                    .anyMatch(line -> line.endsWith(" 2.0"))
                    .hasSize(2 + 64);
            for (int shard = 0; shard < 64; shard++) {
                shows(
                        "kv_keys_total{shard=\"" + shard + "\"}",
                        node.engine().shard(shard).keyCount());
            }
            shows("kv_memory_bytes{type=\"used\"}", node.engine().usedBytes());
            shows("kv_memory_bytes{type=\"reserved\"}", node.engine().reservedBytes());
            shows("kv_memory_bytes{type=\"max\"}", node.budget().maxBytes());
            shows("kv_memory_bytes{type=\"max_effective\"}", node.budget().effectiveMaxBytes());
            shows("kv_memory_bytes{type=\"messages\"}", node.engine().nonKeyBytes());
            shows("kv_memory_bytes{type=\"messages_max\"}", node.budget().messagingMaxBytes());
        } finally {
            server.close();
        }
    }

    @Test
    void walAndSnapshotMetricsAreExportedOnlyWithPersistence() throws Exception {
        telemetry.add(new PersistenceMetrics(null));
        assertThat(lines()).noneMatch(line -> line.contains("synap_log_"));

        PausableFsyncFiles disk = new PausableFsyncFiles();
        try (NodePersistence nodePersistence = NodePersistence.open(
                folder, PersistenceOptions.defaults(), disk.files(), engine, Clock.systemUTC(), new Random(1))) {
            telemetry.add(new PersistenceMetrics(nodePersistence));
            assertThat(lines())
                    .as("before the first fsync")
                    .contains(
                            "# TYPE synap_log_fsync_duration_seconds histogram",
                            "# TYPE synap_storage_operation_duration_seconds histogram");
            long startNanos = System.nanoTime();
            disk.hold();
            try {
                DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
                DataNode node =
                        new DataNode(engine, nodePersistence.log(), budget, Clock.systemUTC(), new SplittableRandom(1));

                OperationBatch batch = new OperationBatch();
                batch.add(new KvOperation.Append(Bytes.utf8("key"), Bytes.utf8("x")));
                ShardAccessor access = node.newAccessor();
                access.write(batch.operation(0), ShardAccessor.noSink());
                access.endBatch();
                nodePersistence.log().requestSync();
                Eventually.until(() -> nodePersistence.log().diskWaitNanos() > 20_000_000);
                assertThat(value("log_disk_wait_seconds")).isBetween(0.02, (System.nanoTime() - startNanos) / 1e9);
            } finally {
                disk.release();
            }
            SnapshotInfo snapshot =
                    nodePersistence.snapshots().requestSnapshot().get();

            Eventually.until(() -> value("log_bytes_written_total")
                            == (double) nodePersistence.log().written()
                    && value("log_bytes") == (double) PersistenceMetrics.logBytes(nodePersistence)
                    && value("log_fsync_total") > 0
                    && value("log_fsync_total") == value("log_fsync_duration_seconds_count"));
            assertThat(value("log_fsync_duration_seconds_sum")).isBetween(0.02, (System.nanoTime() - startNanos) / 1e9);
            shows("snapshot_last_success_timestamp_seconds", snapshot.takenMillis() / 1000.0);
            shows("snapshot_last_bytes", snapshot.bytes());
            shows("snapshot_last_duration_seconds", nodePersistence.snapshots().lastDurationNanos() / 1e9);
            shows("snapshots_total", 1);
            shows("snapshots_failing", 0);

            nodePersistence.snapshots().setCommitCheck(_ -> {
                throw new IllegalStateException("this snapshot shall fail");
            });
            for (int i = 0; i < 3; i++) {
                assertThat(nodePersistence.snapshots().requestSnapshot()).failsWithin(Duration.ofMinutes(1));
            }
            shows("snapshot_failures_total", 3);
            shows("storage_operations_total{operation=\"snapshot\",status=\"error\"}", 3);
            shows("snapshots_failing", 1);
        }
    }

    private void shows(String series, Number expected) {
        assertThat(value(series)).as(series).isEqualTo(expected.doubleValue());
    }

    private double value(String series) {
        String prefix = "synap_" + series + " ";
        return lines().stream()
                .filter(line -> line.startsWith(prefix))
                .mapToDouble(line -> Double.parseDouble(line.substring(prefix.length())))
                .findFirst()
                .orElseThrow();
    }

    private List<String> lines() {
        return telemetry.scrape(ExpositionFormat.PROMETHEUS).lines().toList();
    }
}
