package io.synap.server.core.notify;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalOptions;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.server.core.durability.CommitBarrier;
import io.synap.server.core.node.ExpirySweeper;
import io.synap.server.transport.resp.BlockingFileStore;
import io.synap.server.transport.resp.KeyspaceNotificationCollector;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RespTestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Where replies wait for fsync, so do notifications: none shows a write that a power failure could lose. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
class NotificationsAfterFsyncTest {
    @TempDir
    Path folder;

    private final BlockingFileStore disk = new BlockingFileStore();
    private final List<NodePersistence> opened = new ArrayList<>();

    private RespTestServer start() {
        WalOptions log = new WalOptions(FsyncPolicy.ALWAYS, 1 << 20, 32 << 10, 8, 64L << 20, 4L << 20, 1000);
        PersistenceOptions options = new PersistenceOptions(log, SnapshotOptions.defaults(), 1);
        return RespTestServer.gated(engine -> {
            try {
                opened.add(NodePersistence.open(
                        folder, options, disk.store(), engine, Clock.systemUTC(), new SecureRandom()));
                return opened.getLast().log();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    @AfterEach
    void closeLog() throws IOException {
        for (NodePersistence each : opened) {
            each.close();
        }
    }

    @Test
    void notificationsArePublishedOnlyAfterFsync() throws IOException {
        try (RespTestServer server = start();
                KeyspaceNotificationCollector published = new KeyspaceNotificationCollector(server.node());
                RawRespConnection client = new RawRespConnection(server.port())) {
            client.call("CONFIG", "SET", "notify-keyspace-events", "EAm");
            client.call("SET", "a", "0");
            assertThat(published.next()).isEqualTo("__keyevent@0__:set a");
            disk.hold();
            try {
                client.send("SET a 1\r\nINCR n\r\nDEL a\r\nGET a\r\nMSET x 1 y 2\r\nRENAME x z\r\n"
                        + "XADD s 1-1 f v\r\nSET end 1\r\n");
                awaitKeys(server, 4);
                assertThat(published.poll()).isNull();
            } finally {
                disk.release();
            }
            assertThat(published.next(9))
                    .containsExactly(
                            "__keyevent@0__:set a",
                            "__keyevent@0__:incrby n",
                            "__keyevent@0__:del a",
                            "__keyevent@0__:keymiss a",
                            "__keyevent@0__:set x",
                            "__keyevent@0__:set y",
                            "__keyevent@0__:rename_from x",
                            "__keyevent@0__:rename_to z",
                            "__keyevent@0__:xadd s");
            assertThat(published.next()).isEqualTo("__keyevent@0__:set end");
        }
    }

    @Test
    void expiredEventIsPublishedOnlyAfterFsync() throws IOException {
        try (RespTestServer server = start();
                KeyspaceNotificationCollector published = new KeyspaceNotificationCollector(server.node());
                RawRespConnection client = new RawRespConnection(server.port())) {
            client.call("CONFIG", "SET", "notify-keyspace-events", "Kx");
            client.call("SET", "a", "0", "PX", "1");
            disk.hold();
            ExpirySweeper expiry;
            try {
                expiry = new ExpirySweeper(server.node(), 10, 100);
                awaitKeys(server, 0);
                assertThat(published.poll()).isNull();
            } finally {
                disk.release();
            }
            assertThat(published.next()).isEqualTo("__keyspace@0__:a expired");
            expiry.close();
        }
    }

    @Test
    void publishInsideTransactionIsDeliveredAfterFsyncAndBeforeLaterPublishes() throws IOException {
        try (RespTestServer server = start();
                RawRespConnection subscriber = new RawRespConnection(server.port());
                RawRespConnection client = new RawRespConnection(server.port())) {
            subscriber.call("SUBSCRIBE", "news");
            disk.hold();
            try {
                client.send("MULTI\r\nPUBLISH news 1\r\nSET a 1\r\nEXEC\r\nPUBLISH news 2\r\nSET end 1\r\n");
                awaitKeys(server, 2);
                assertThat(server.pubSub().deliveryCount()).isZero();
                assertThat(subscriber.call("PING")).contains("pong");
            } finally {
                disk.release();
            }
            assertThat(subscriber.reply()).endsWith("\r\n1\r\n");
            assertThat(subscriber.reply()).endsWith("\r\n2\r\n");
        }
    }

    @Test
    void writesStillSucceedAfterAnEventLoopShutsDownWhileWaitingForFsync() throws IOException {
        try (RespTestServer server = start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            CommitBarrier barrier = new CommitBarrier(server.node(), _ -> {
                throw new RejectedExecutionException("terminated");
            });
            barrier.await(Long.MAX_VALUE, () -> {});

            assertThat(client.call("SET", "a", "1")).contains("OK");
            assertThat(client.call("SET", "a", "2")).contains("OK");
        }
    }

    /** Waits until this number of keys exists, synced or not. */
    private static void awaitKeys(RespTestServer server, long count) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (server.node().engine().keyCount() != count) {
            assertThat(System.nanoTime()).as("keys did not become %d", count).isLessThan(deadline);
            Thread.onSpinWait();
        }
    }
}
