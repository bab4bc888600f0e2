package io.synap.replication.log;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.OperationCodec;
import io.synap.replication.TestNode;
import io.synap.replication.TestOperations;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.segment.WalSegmentNames;
import java.io.IOException;
import java.time.Clock;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When the local log commits a record under each fsync policy, and which thread writes it. */
@Timeout(60)
final class WalCommitTest {
    private static final int SHARD = 5;

    private final SimulatedFileStore files = new SimulatedFileStore();
    private final FileIoBuffer operation = new FileIoBuffer(1 << 10);
    private final CompletableFuture<Boolean> stallEnd = new CompletableFuture<>();
    private long sequence;

    @AfterEach
    void freeOperation() {
        operation.close();
    }

    @ParameterizedTest
    @CsvSource({"ALWAYS, false", "EVERYSEC, true", "OS, true"})
    void onlyAlwaysWaitsForTheFsyncBeforeItCommits(FsyncPolicy policy, boolean commitsUnsynced) throws IOException {
        try (OperationLog log = open(policy, 3_600_000)) {
            long position = stallInFsync(log);
            try {
                if (commitsUnsynced) {
                    awaitTrue(() -> log.committed() == position);
                }
                assertThat(log.committed() == position).isEqualTo(commitsUnsynced);
                assertThat(log.isCommitted(SHARD, 1)).isEqualTo(commitsUnsynced);
            } finally {
                stallEnd.complete(true);
            }
            awaitTrue(() -> log.committed() == position);
            assertThat(log.isCommitted(SHARD, 1)).isTrue();
            assertThat(log.isCommitted(SHARD, 2)).isFalse();
        }
    }

    @Test
    void everysecStopsCommittingWhileAnFsyncIsOverdue() throws IOException {
        try (OperationLog log = open(FsyncPolicy.EVERYSEC, 1)) {
            stallInFsync(log);
            long held;
            try {
                awaitTrue(() -> log.diskWaitNanos() > 1_001_000_000);
                held = append(log);
                log.endBatch();
                awaitTrue(() -> log.written() == held);
                // The writer has decided about the first record before it writes another one.
                long next = append(log);
                log.endBatch();
                awaitTrue(() -> log.written() == next);
                assertThat(log.committed()).isLessThan(held);
                assertThat(log.isCommitted(SHARD, 2)).isFalse();
            } finally {
                stallEnd.complete(true);
            }
            awaitTrue(() -> log.committed() >= held);
        }
    }

    @Test
    void eventLoopWritesItselfExceptDuringAnFsync() throws IOException {
        try (OperationLog log = open(FsyncPolicy.EVERYSEC, 3_600_000)) {
            // The writer's thread holds the lock at times, and a preempted write counts as slow.
            awaitTrue(() -> writesInline(log));
            stallInFsync(log);
            try {
                for (int i = 0; i < 10; i++) {
                    assertThat(writesInline(log)).isFalse();
                }
            } finally {
                stallEnd.complete(true);
            }
        }
        assertThat(storedOperations()).isEqualTo(sequence);
    }

    /** Some file systems cannot reserve space, so that a write into a preallocated segment fails. */
    @Test
    void inlineWriteLeavesItsBatchToTheWriterIfTheDiskIsFull() throws IOException {
        try (OperationLog log = open(FsyncPolicy.OS, 3_600_000)) {
            awaitTrue(() -> writesInline(log));
            log.awaitSynced(log.appended());
            files.failWritesAsFull(true);
            long position = append(log);
            log.endBatchOrWriteInline();
            awaitTrue(() -> log.capacity() == LogCapacity.NONE);
            assertThat(log.committed()).isLessThan(position);
            files.failWritesAsFull(false);
            awaitTrue(() -> log.committed() == position);
        }
        assertThat(storedOperations()).isEqualTo(sequence);
    }

    @Test
    void zeroFilledSegmentsBeginSmallAndDouble() throws IOException {
        try (OperationLog log = open(FsyncPolicy.ALWAYS, 1000, 64 << 20)) {
            assertThat(files.size(WalSegmentNames.path(TestNode.DIRECTORY, 1))).isEqualTo(4 << 20);
            log.requestSegmentRoll();
            assertThat(files.size(WalSegmentNames.path(TestNode.DIRECTORY, 2))).isEqualTo(8 << 20);
        }
    }

    private OperationLog open(FsyncPolicy policy, long syncIntervalMillis) throws IOException {
        return open(policy, syncIntervalMillis, 1 << 20);
    }

    private OperationLog open(FsyncPolicy policy, long syncIntervalMillis, long segmentBytes) throws IOException {
        return WalFiles.open(
                files,
                TestNode.DIRECTORY,
                new WalOptions(policy, 16 << 10, 1 << 10, 4, 32 << 10, segmentBytes, syncIntervalMillis),
                ReplicationHistoryId.random(new Random(1)),
                1,
                List.of(),
                ShardSequenceVector.ZERO,
                Clock.systemUTC(),
                new Random(2));
    }

    private long append(OperationLog log) {
        int length = OperationCodec.encode(TestOperations.set("key", new byte[10]), operation.address());
        return log.append(SHARD, ++sequence, 1, operation.address(), length);
    }

    /** Appends a record, and returns its position when its fsync hangs. */
    private long stallInFsync(OperationLog log) {
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        files.beforeEachSync(() -> {
            if (Thread.currentThread().getName().matches("synap-log(-sync)?")) {
                started.complete(true);
                stallEnd.join();
            }
        });
        long position = append(log);
        log.requestSync();
        started.join();
        return position;
    }

    /** Commits a record, and returns whether this thread has written it. */
    private boolean writesInline(OperationLog log) {
        CompletableFuture<Thread> committer = new CompletableFuture<>();
        long position = append(log);
        log.onCommitted(committed -> {
            if (committed >= position) {
                committer.complete(Thread.currentThread());
            }
        });
        log.endBatchOrWriteInline();
        awaitTrue(() -> log.committed() >= position);
        return committer.isDone() && Thread.currentThread().equals(committer.join());
    }

    private long storedOperations() throws IOException {
        WalScanResult scan = new WalScanner(files, TestNode.DIRECTORY, (_, _, _, _) -> {})
                .scan(WalSegmentNames.list(files, TestNode.DIRECTORY));
        assertThat(scan.endState()).isEqualTo(new WalEndState.Closed());
        return scan.operations();
    }
}
