package io.synap.server.transport.resp;

import static io.synap.server.transport.resp.MultiExecTransactionTest.exec;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.StorageEngine;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.WalOptions;
import io.synap.replication.log.WriteAheadLog;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.server.Eventually;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The log has space only for removals. A script or transaction must not remove an item that it then cannot store. */
@Timeout(60)
final class TransactionDiskFullTest {
    private final RespTestServer server;
    private final RawRespConnection client;
    private @Nullable NodePersistence persistence;
    private volatile LogCapacity capacity = LogCapacity.ENOUGH;
    private volatile long recordBytesMax = Long.MAX_VALUE;

    /** Whether the disk becomes full after the next admission of a write. */
    private volatile boolean fills;

    TransactionDiskFullTest(@TempDir Path folder) throws IOException {
        server = RespTestServer.gated(engine -> withCapacity(open(folder, engine)));
        client = new RawRespConnection(server.port());
        client.call("RPUSH", "pending", "job");
        capacity = LogCapacity.REMOVALS_ONLY;
    }

    private WriteAheadLog open(Path folder, StorageEngine engine) {
        WalOptions log = new WalOptions(FsyncPolicy.ALWAYS, 1 << 20, 64 << 10, 8, 1 << 20, 1 << 20, 1000);
        PersistenceOptions options = new PersistenceOptions(log, SnapshotOptions.defaults(), 1);
        try {
            persistence = NodePersistence.open(
                    folder, options, new DiskFileStore(), engine, Clock.systemUTC(), new SecureRandom());
            return persistence.log();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private WriteAheadLog withCapacity(WriteAheadLog log) {
        return (WriteAheadLog) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {WriteAheadLog.class},
                (_, method, arguments) -> switch (method.getName()) {
                    case "capacity" -> capacity;
                    case "hasDiskCapacity" -> hasDiskCapacity((long) arguments[0]);
                    default -> method.invoke(log, arguments);
                });
    }

    private boolean hasDiskCapacity(long bytes) {
        if (fills) {
            capacity = LogCapacity.REMOVALS_ONLY;
        }
        return bytes <= recordBytesMax;
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        Objects.requireNonNull(persistence).close();
        server.close();
    }

    @Test
    void annotationsAndLargeResultsDoNotUseTheSpaceForRemovals() {
        server.node().featureLevel().confirm(FeatureLevel.MAX);
        Bytes queue = Bytes.utf8("missing");
        Receipt receipt = new Receipt(1, 1);
        Bytes small = Bytes.utf8("small");
        assertThat(List.of(
                        errorOf(new QueueOperation.Annotate(queue, receipt, small, Bytes.EMPTY)),
                        errorOf(new QueueOperation.Complete(queue, receipt, small, Bytes.of(new byte[2_000]))),
                        errorOf(new QueueOperation.Complete(queue, receipt, small, small))))
                .containsExactly(ErrorCode.DISK_FULL, ErrorCode.DISK_FULL, ErrorCode.QUEUE_NOT_FOUND);
    }

    private ErrorCode errorOf(QueueOperation operation) {
        OperationBatch batch = new OperationBatch();
        batch.add(operation);
        ShardAccessor access = server.node().newAccessor();
        try {
            return Objects.requireNonNull(
                    access.write(batch.operation(0), ShardAccessor.noSink()).rejection());
        } catch (SynapException e) {
            return e.code();
        }
    }

    @Test
    void scriptMovingAListElementFailsOnAFullDiskWithoutRemovingTheElement() throws IOException {
        assertThat(client.call("EVAL", "return redis.call('RPUSH', 'active', redis.call('LPOP', 'pending'))", "0"))
                .startsWith("-MISCONF");
        assertThat(client.call("EVAL", "return redis.call('LLEN', 'pending')", "0"))
                .isEqualTo(":1\r\n");
        assertThat(client.call("EVAL", "return redis.call('DEL', 'pending')", "0"))
                .isEqualTo(":1\r\n");
    }

    @Test
    void scriptFinishesMovingAListElementEvenIfTheDiskFillsUpHalfway() throws IOException {
        capacity = LogCapacity.ENOUGH;
        client.send(RawRespConnection.encode(List.of("EVAL", """
            local job = redis.call('LPOP', 'pending')
            while redis.call('PUBSUB', 'NUMSUB', 'go')[2] == 0 do end
            return redis.call('RPUSH', 'active', job)\
            """, "0")));
        Eventually.until(server.node().longScriptLocks()::isAnyHeld);
        capacity = LogCapacity.REMOVALS_ONLY;

        try (RawRespConnection other = new RawRespConnection(server.port())) {
            other.call("SUBSCRIBE", "go");
            assertThat(client.reply()).isEqualTo(":1\r\n");
        }
        assertThat(client.call("RPUSH", "active", "further")).startsWith("-MISCONF");
    }

    @Test
    void scriptFinishesMovingAListElementThatIsTooLargeForANormalWriteOnANearlyFullDisk() throws IOException {
        capacity = LogCapacity.ENOUGH;
        client.call("RPUSH", "large", "x".repeat(100_000));
        recordBytesMax = 64 << 10;

        assertThat(client.call("EVAL", "return redis.call('RPUSH', 'active', redis.call('LPOP', 'large'))", "0"))
                .isEqualTo(":1\r\n");
        assertThat(client.call("LMOVE", "active", "large", "LEFT", "LEFT")).startsWith("-MISCONF");
    }

    @Test
    void transactionDoesNotDeleteAKeyAfterFailingToRenameItOnAFullDisk() throws IOException {
        assertThat(exec(client, "RENAME pending active", "DEL pending")).contains("MISCONF");
        assertThat(client.call("DEL", "pending")).isEqualTo(":1\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "RENAME next pending",
                "RENAMENX next pending",
                "MOVE next 1",
                "SMOVE next pending job",
                "XGROUP CREATE pending group 0 MKSTREAM"
            })
    void transactionOnAFullDiskDeletesNothingIfALaterCommandNeedsDiskSpace(String move) throws IOException {
        capacity = LogCapacity.ENOUGH;
        client.call("SADD", "next", "job");
        client.call("SCREATE", "room");
        capacity = LogCapacity.REMOVALS_ONLY;

        assertThat(exec(client, "DEL pending", move)).startsWith("-EXECABORT").contains("MISCONF");
        assertThat(client.call("LLEN", "pending")).isEqualTo(":1\r\n");
    }

    @Test
    void restoreReplaceRejectedOnAFullDiskKeepsTheExistingStream() throws IOException {
        capacity = LogCapacity.ENOUGH;
        client.call("SELECT", "1");
        client.call("XADD", "room", "1-1", "field", "value");
        String dump = client.call("DUMP", "room");
        String payload = dump.substring(dump.indexOf('\n') + 1, dump.length() - 2);
        client.call("XADD", "room", "2-1", "field", "value");
        assertThat(client.call("RESTORE", "room", "0", payload, "REPLACE")).isEqualTo("+OK\r\n");
        fills = true;

        assertThat(client.call("RESTORE", "room", "0", payload, "REPLACE")).startsWith("-MISCONF");
        assertThat(client.call("XLEN", "room")).isEqualTo(":1\r\n");
    }

    @Test
    void transactionOnAFullDiskRollsBackItsLpopIfItsScriptStoresData() throws IOException {
        assertThat(exec(client, "LPOP pending", "EVAL redis.call(unpack(ARGV)) 0 RPUSH active job"))
                .startsWith("-EXECABORT");
        assertThat(exec(client, "LPOP pending")).isEqualTo("*1\r\n$3\r\njob\r\n");
    }

    @Test
    void transactionOnAFullDiskAbortsBeforeItsDelIfItAlsoAppendsToAStream() throws IOException {
        capacity = LogCapacity.ENOUGH;
        client.call("SCREATE", "room");
        client.call("MULTI");
        client.call("DEL", "pending");
        assertThat(client.call("SPUBLISH", "room", "event", "job")).isEqualTo("+QUEUED\r\n");
        capacity = LogCapacity.REMOVALS_ONLY;

        assertThat(client.call("EXEC")).startsWith("-EXECABORT").contains("MISCONF");
        assertThat(exec(client, "DEL pending", "SPUBLISH room event job")).startsWith("-EXECABORT");
        assertThat(client.call("LLEN", "pending")).isEqualTo(":1\r\n");
    }

    @Test
    void transactionWithOnlyLpopAndSpublishStillSucceedsOnAFullDisk() throws IOException {
        assertThat(exec(client, "LPOP pending", "SPUBLISH channel job")).isEqualTo("*2\r\n$3\r\njob\r\n:0\r\n");
    }

    @Test
    void transactionMovingAListElementToAStreamLosesNothingIfItMustWaitForAScript() throws IOException {
        capacity = LogCapacity.ENOUGH;
        client.call("SCREATE", "room");
        try (RawRespConnection script = new RawRespConnection(server.port());
                RawRespConnection other = new RawRespConnection(server.port())) {
            script.send(RawRespConnection.encode(
                    List.of("EVAL", "while redis.call('PUBSUB', 'NUMSUB', 'go')[2] == 0 do end", "1", "room")));
            Eventually.until(server.node().longScriptLocks()::isAnyHeld);
            client.send("MULTI\r\nLPOP pending\r\nSPUBLISH room event job\r\nEXEC\r\n");
            assertThat(client.reply() + client.reply() + client.reply()).endsWith("+QUEUED\r\n");
            other.call("SUBSCRIBE", "go");
            client.reply();
            script.reply();
        }
        assertThat(client.call("EVAL", "return redis.call('LLEN', 'pending') + redis.call('XLEN', 'room')", "0"))
                .isEqualTo(":1\r\n");
    }

    @Test
    void retentionAndTtlOfAnExistingRoomCanBeSetOnAFullDisk() throws IOException {
        capacity = LogCapacity.ENOUGH;
        client.call("XADD", "room", "1-1", "field", "value");
        client.call("XADD", "room", "2-1", "field", "value");
        capacity = LogCapacity.REMOVALS_ONLY;

        assertThat(client.call("SCONFIGURE", "room", "MAXLEN", "1")).contains("EXISTS");
        assertThat(client.call("XLEN", "room")).isEqualTo(":1\r\n");
        assertThat(client.call("EXPIRE", "room", "100")).isEqualTo(":1\r\n");
        assertThat(client.call("SCONFIGURE", "absent", "MAXLEN", "1")).startsWith("-MISCONF");
    }
}
