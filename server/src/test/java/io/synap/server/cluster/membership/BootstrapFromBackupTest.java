package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster that is bootstrapped from a backup lacks later writes, whose numbers clients may hold. */
final class BootstrapFromBackupTest {
    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"restored", "backup"})
    void clusterThatStartsFromABackupExceedsTheOffsetsOfAnEarlierRestore(String founder) throws IOException {
        var _ = publish("single");
        BackupCreator.create(folder.resolve("single"), new DiskFileStore(), folder.resolve("backup"));
        restore("earlier");
        long lost = publish("earlier");
        restore("restored");
        int port = TestPorts.free();

        long next = publish(
                founder, "cluster.enabled=true", "cluster.keep_data=true", "cluster.nodes=[n1@127.0.0.1:" + port + "]");

        assertThat(next).isGreaterThan(lost);
    }

    private void restore(String data) throws IOException {
        BackupRestorer.restore(
                folder.resolve("backup"),
                folder.resolve(data),
                new DiskFileStore(),
                Clock.systemUTC(),
                new Random(data.hashCode()));
    }

    private long publish(String data, String... more) throws IOException {
        List<String> settings = new ArrayList<>(
                List.of("persistence.dir=" + folder.resolve(data), "http.port=0", "resp.port=0", "replication.port=0"));
        settings.addAll(List.of(more));
        TestServer server = TestServer.of(SynapServer.start(SynapConfig.load(null, Map.of(), settings)));
        try (Closeable _ = server::close;
                RespClient client = new RespClient(server.respPort())) {
            Eventually.until(() -> server.node().role() == ReplicationRole.PRIMARY);
            var _ = client.call("SCREATE", "orders");
            return (Long) Objects.requireNonNull(client.call("SPUBLISH", "orders", "placed", "1"));
        }
    }
}
