package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster bootstraps from the data of a standalone server only if {@code cluster.keep_data} is set. */
@Tag("nightly")
@Timeout(value = 300, unit = TimeUnit.SECONDS)
class ClusterKeepDataTest {

    @TempDir
    Path folder;

    @Test
    void standaloneDataCanSeedANewClusterOnlyIfTheKeepDataSettingIsOn() throws IOException {
        try (ServerProcess alone = ServerProcess.start(folder.resolve("n0"))) {
            try (RespClient client = new RespClient(alone.respPort())) {
                assertThat(client.call("SET", "before", "1")).isEqualTo("OK");
            }
            assertThat(alone.stop()).isZero();
        }
        assertThat(ServerProcess.startRefused(
                        folder.resolve("n0"),
                        "cluster.enabled=true",
                        "cluster.node=n0",
                        "cluster.nodes=[n0@127.0.0.1:1]"))
                .contains("has data from before the cluster", "cluster.keep_data");
        try (ClusterProcesses members = new ClusterProcesses(folder, "cluster.keep_data=true")) {
            members.awaitOnAll("before", "1");
            members.write("after", "2");
            members.awaitOnAll("after", "2");
            // Each counts: two of three are enough.
            members.awaitVoters();
            members.get(0).kill();
            members.write("later", "3");
            members.start(0);
            members.awaitOnAll("later", "3");
            members.awaitOnAll("before", "1");
        }
    }

    @Test
    void startupFailsIfTheClusterMemberListContainsADuplicateName() {
        assertThat(ServerProcess.startRefused(
                        folder.resolve("n0"),
                        "cluster.enabled=true",
                        "cluster.node=n0",
                        "cluster.nodes=[n0@127.0.0.1:1,n0@127.0.0.1:2]"))
                .contains("two members have the same name");
    }
}
