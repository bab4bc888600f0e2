package io.synap.replication;

import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalOptions;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.replication.snapshot.SnapshotOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Random;
import java.util.concurrent.CountDownLatch;

/** A node that consists only of state and persistence. Confined to one thread. */
public final class TestNode implements AutoCloseable {
    public static final Path DIRECTORY = Path.of("/data");

    private final FakeStateMachine state = new FakeStateMachine();
    private final NodePersistence persistence;
    private final WalRecordBuilder builder = new WalRecordBuilder();
    private final FileIoBuffer buffer;
    private long time = 1_000_000;

    public TestNode(FileStore files, FsyncPolicy policy, long seed) throws IOException {
        this(DIRECTORY, files, options(policy), seed);
    }

    public TestNode(Path directory, FileStore files, PersistenceOptions options, long seed) throws IOException {
        this(directory, files, options, Clock.systemUTC(), seed);
    }

    public TestNode(Path directory, FileStore files, PersistenceOptions options, Clock clock, long seed)
            throws IOException {
        persistence = NodePersistence.open(directory, options, files, state, clock, new Random(seed));
        // Allocated last, because a node whose constructor fails is never closed.
        buffer = new FileIoBuffer(64 << 10);
    }

    /** Small limits, so that a short test reaches all of them. */
    public static PersistenceOptions options(FsyncPolicy policy) {
        return options(policy, new SnapshotOptions(Long.MAX_VALUE, 0, 0, 3));
    }

    public static PersistenceOptions options(FsyncPolicy policy, SnapshotOptions snapshots) {
        return new PersistenceOptions(new WalOptions(policy, 16 << 10, 1 << 10, 4, 32 << 10, 8 << 10, 3), snapshots, 2);
    }

    public FakeStateMachine state() {
        return state;
    }

    public NodePersistence persistence() {
        return persistence;
    }

    public OperationLog log() {
        return persistence.log();
    }

    /** The next operations have a later time. */
    public void passTime(long millis) {
        time += millis;
    }

    /** Sets a key; returns the log position that must be synced for durability. */
    public long set(int shard, String key, byte[] value) {
        awaitRoom(value.length + 100);
        return execute(shard, TestOperations.set(key, value));
    }

    public long execute(int shard, Operation operation) {
        int length = OperationCodec.encode(operation, buffer.address());
        synchronized (state.lock(shard)) {
            long sequence = EncodedOperation.sequenceAfter(state.sequence(shard), buffer.address());
            state.replay(shard, sequence, ++time, buffer.address());
            long position = log().append(shard, sequence, time, buffer.address(), length);
            log().endBatch();
            return position;
        }
    }

    /** Sets a key in two shards atomically. */
    public long setBoth(int first, int second, String key, byte[] value) {
        awaitRoom(2L * value.length + 200);
        KvOperation.Set set = TestOperations.set(key, value);
        int length = OperationCodec.encode(set, buffer.address());
        builder.begin(++time);
        // As in the server: a snapshot must not see an operation before the log has it.
        synchronized (state.lock(Math.min(first, second))) {
            synchronized (state.lock(Math.max(first, second))) {
                for (int shard : new int[] {first, second}) {
                    long sequence = state.sequence(shard) + 1;
                    state.replay(shard, sequence, time, buffer.address());
                    builder.add(shard, sequence, buffer.address(), length);
                }
                long position = log().append(builder);
                log().endBatch();
                return position;
            }
        }
    }

    private void awaitRoom(long bytes) {
        while (!log().hasCapacity(bytes)) {
            if (log().failed()) {
                throw new IllegalStateException("the log failed", log().failure());
            }
            CountDownLatch room = new CountDownLatch(1);
            log().whenCapacity(room::countDown);
            await(room);
        }
    }

    /** Waits until a position is synced or the log has failed; returns whether it is synced. */
    public boolean awaitSynced(long position) {
        CountDownLatch done = new CountDownLatch(1);
        log().onSynced(synced -> {
            if (synced >= position) {
                done.countDown();
            }
        });
        log().onFailure(failure -> done.countDown());
        log().requestSync();
        if (log().synced() < position) {
            await(done);
        }
        return log().synced() >= position;
    }

    private static void await(CountDownLatch latch) {
        try {
            if (!latch.await(20, java.util.concurrent.TimeUnit.SECONDS)) {
                throw new AssertionError("timeout");
            }
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Ends the node like a killed process; the file system must not allow it to write any more. */
    public void abandon() {
        try {
            persistence.close();
        } catch (IOException | RuntimeException expected) {
            // Its files no longer exist.
        }
        buffer.close();
    }

    @Override
    public void close() throws IOException {
        persistence.close();
        buffer.close();
    }
}
