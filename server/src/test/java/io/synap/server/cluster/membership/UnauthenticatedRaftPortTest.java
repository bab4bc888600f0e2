package io.synap.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.config.ConfigException;
import io.synap.server.testkit.ShardGroupCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member without TLS has no accounts, unless its operator trusts the users of the machine. */
@Timeout(120)
@Tag("ci")
class UnauthenticatedRaftPortTest {
    private static final String DEFAULT = "cluster.trust_local_users=false";
    private static final String USER = "{\"username\":\"root\",\"password\":\"a-long-password\",\"roles\":[\"admin\"]}";

    @Test
    void memberRefusesItsFirstAccountAndAStartWithAccounts(@TempDir Path folder) throws IOException {
        try (ShardGroupCluster groups = new ShardGroupCluster(folder, 1, null)) {
            groups.start(1, DEFAULT);
            groups.awaitLeader(1);
            assertThat(groups.post(1, "/auth/users", USER)).contains("NOT_SUPPORTED", "cluster.trust_local_users");
            assertThat(groups.post(1, "/auth/keys", "{\"name\":\"k\"}")).contains("NOT_SUPPORTED");
            assertThat(groups.call(1, "SET", "key", "value")).isEqualTo("OK");
            groups.stop(1);

            groups.start(1);
            groups.awaitLeader(1);
            assertThat(groups.post(1, "/auth/users", USER)).startsWith("20");
            groups.stop(1);

            assertThatThrownBy(() -> groups.start(1, DEFAULT))
                    .isInstanceOf(ConfigException.class)
                    .hasMessageContainingAll("tls.replication", "cluster.trust_local_users");
        }
    }
}
