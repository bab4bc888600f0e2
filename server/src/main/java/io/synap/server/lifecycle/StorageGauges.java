package io.synap.server.lifecycle;

import io.synap.engine.StorageEngine;
import io.synap.replication.NodePersistence;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.LogPosition;
import io.synap.replication.segment.SegmentNames;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.server.core.logging.Logging;
import io.synap.server.core.metrics.KvGauges;
import io.synap.server.core.metrics.PersistenceGauges;
import io.synap.server.core.metrics.Telemetry;
import io.synap.server.core.node.ExpirySweeper;
import java.util.List;

/** Registers the gauges of engine and log. Stateless. */
final class StorageGauges {
    private StorageGauges() {}

    static void watch(Telemetry telemetry, NodeStorage storage, ExpirySweeper expiry) {
        telemetry.add(families -> {
            families.gauge(
                    "build_info",
                    "1, with the server's version.",
                    points -> points.add(1, "version", ServerVersion.current()));
            families.gauge(
                    "users_active",
                    "Different users with an open connection.",
                    points -> points.add(storage.node().clients().users()));
            families.counter(
                    "kv_evicted_keys_total",
                    "Keys evicted because memory was full.",
                    points -> points.add(storage.node().evictedKeys()));
            families.counter(
                    "expired_total",
                    "Keys, messages and other items whose time was over.",
                    points -> points.add(expiry.expired()));
            families.counter(
                    "log_lines_total",
                    "Lines of the server's log, by whether the output has accepted them or they were dropped.",
                    points -> {
                        points.add(Logging.counts().written(), "status", "success");
                        points.add(Logging.counts().dropped(), "status", "dropped");
                    });
        });
        telemetry.watch(new Keys(storage));
        telemetry.watch(new QueueWiring(storage.node()));
        NodePersistence persistence = storage.persistence();
        if (persistence != null) {
            telemetry.watch(new Log(persistence));
            persistence.log().onSyncDuration(nanos -> telemetry.fsyncs().record(nanos));
        }
    }

    private record Keys(NodeStorage storage) implements KvGauges {
        private StorageEngine engine() {
            return storage.engine();
        }

        @Override
        public long keys(int shard) {
            return engine().shard(shard).isServed() ? engine().shard(shard).keyCount() : 0;
        }

        @Override
        public long usedBytes() {
            return engine().usedBytes();
        }

        @Override
        public long reservedBytes() {
            return engine().reservedBytes();
        }

        @Override
        public long maxBytes() {
            return storage.node().budget().maxBytes();
        }

        @Override
        public long messagesBytes() {
            return engine().familyBytes();
        }

        @Override
        public long messagesMaxBytes() {
            return storage.node().budget().familiesMaxBytes();
        }
    }

    /** The size of the log on disk, without the space that is reserved for later records. */
    static long logBytes(NodePersistence persistence) {
        LogPosition end = persistence.log().storedEnd();
        long bytes = end.offset();
        long segment = end.segment();
        long size;
        do {
            segment--;
            // 0 for a file that does not exist: earlier segments were deleted after a snapshot.
            size = SegmentNames.path(persistence.directory(), segment).toFile().length();
            bytes += size;
        } while (size > 0);
        return bytes;
    }

    private record Log(NodePersistence persistence) implements PersistenceGauges {
        @Override
        public long logBytesWritten() {
            return persistence.log().written();
        }

        @Override
        public long logBytesOnDisk() {
            return logBytes(persistence);
        }

        @Override
        public long diskWaitNanos() {
            return persistence.log().diskWaitNanos();
        }

        @Override
        public boolean diskFull() {
            return persistence.log().capacity() != LogCapacity.ENOUGH;
        }

        @Override
        public long snapshotLastSuccessMillis() {
            List<SnapshotInfo> snapshots = persistence.manifest().manifest().snapshots();
            return snapshots.isEmpty() ? 0 : snapshots.getFirst().takenMillis();
        }

        @Override
        public long snapshotLastBytes() {
            List<SnapshotInfo> snapshots = persistence.manifest().manifest().snapshots();
            return snapshots.isEmpty() ? 0 : snapshots.getFirst().bytes();
        }

        @Override
        public long snapshotLastNanos() {
            return persistence.snapshots().lastDurationNanos();
        }

        @Override
        public long snapshots() {
            return persistence.snapshots().taken();
        }

        @Override
        public long snapshotFailures() {
            return persistence.snapshots().failures();
        }

        @Override
        public boolean snapshotsFailing() {
            return persistence.snapshots().isFailing();
        }
    }
}
