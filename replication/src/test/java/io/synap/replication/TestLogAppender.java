package io.synap.replication;

import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.log.OperationLog;
import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Writes to a node like an edge. Confined to one thread; several appenders may share a node. */
final class TestLogAppender implements Closeable {
    private final TestNode node;
    private final FileIoBuffer buffer = new FileIoBuffer(1 << 20);

    TestLogAppender(TestNode node) {
        this.node = node;
    }

    /** Sets a key; returns the log position that must be synced for durability. */
    long set(int shard, String key, byte[] value) throws IOException {
        OperationLog log = node.log();
        while (!log.hasCapacity(value.length + 100)) {
            awaitRoom(log);
        }
        KvOperation.Set set = TestOperations.set(key, value);
        int length = OperationCodec.encode(set, buffer.address());
        synchronized (node.state().lock(shard)) {
            long sequence = node.state().operations(shard) + 1;
            node.state().replay(shard, sequence, sequence, buffer.address());
            long position = log.append(shard, sequence, sequence, buffer.address(), length);
            log.endBatch();
            return position;
        }
    }

    private static void awaitRoom(OperationLog log) throws IOException {
        if (log.failed()) {
            throw new IOException("the log failed", log.failure());
        }
        CountDownLatch room = new CountDownLatch(1);
        log.whenCapacity(room::countDown);
        try {
            if (!room.await(20, TimeUnit.SECONDS)) {
                throw new AssertionError("timeout while waiting for room");
            }
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        buffer.close();
    }
}
