package io.synap.server.transport.resp;

import static io.synap.server.transport.resp.MultiExecTransactionTest.exec;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.StorageEngine;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.WalOptions;
import io.synap.replication.log.WriteAheadLog;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.server.Eventually;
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

/** The log has space only for removals. A script or transaction must not remove an item that it then cannot store. */
@Timeout(60)
final class TransactionDiskFullTest {
    private final RespTestServer server;
    private final RawRespConnection client;
    private @Nullable NodePersistence persistence;
    private volatile LogCapacity capacity = LogCapacity.ENOUGH;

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
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private WriteAheadLog withCapacity(WriteAheadLog log) {
        return (WriteAheadLog) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {WriteAheadLog.class},
                (_, method, arguments) ->
                        method.getName().equals("capacity") ? capacity : method.invoke(log, arguments));
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        Objects.requireNonNull(persistence).close();
        server.close();
    }

    @Test
    void scriptIsRefusedBeforeItsRemoval() throws IOException {
        assertThat(client.call("EVAL", "return redis.call('RPUSH', 'active', redis.call('LPOP', 'pending'))", "0"))
                .startsWith("-MISCONF");
        assertThat(client.call("EVAL", "return redis.call('LLEN', 'pending')", "0"))
                .isEqualTo(":1\r\n");
        assertThat(client.call("EVAL", "#!lua flags=allow-oom\nreturn redis.call('DEL', 'pending')", "0"))
                .isEqualTo(":1\r\n");
    }

    @Test
    void longScriptStoresWhatItHasRemovedBeforeTheDiskBecameFull() throws IOException {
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
    void transactionWithAScriptIsRefusedBeforeItsRemoval() throws IOException {
        assertThat(exec(client, "LPOP pending", "EVAL redis.call(unpack(ARGV)) 0 RPUSH active job"))
                .startsWith("-EXECABORT");
        assertThat(exec(client, "LPOP pending")).isEqualTo("*1\r\n$3\r\njob\r\n");
    }
}
