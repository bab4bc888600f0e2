package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.ShardGroupCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("ci")
final class AddGroupTest {
    private static final String KEY = "the-key-of-the-administrator-0123456789";

    @Test
    void clusterWithAccountsOfItsOwnIsRefusedAndKeepsThem(@TempDir Path folder) throws IOException {
        Path keyFile = Files.writeString(folder.resolve("key"), KEY);
        try (ShardGroupCluster groups = new ShardGroupCluster(folder, 2, null, "auth.admin_key_file=" + keyFile)) {
            groups.authorize("Bearer " + KEY);
            groups.startFirst(2);

            groups.command(2, "user.create", "{'username':'ann','password':'password1'}");
            assertThat(groups.tryAdd(2)).startsWith("409").contains("have users, API keys or roles");
            groups.command(2, "user.remove", "{'username':'ann'}");

            groups.command(2, "role.set", "{'name':'auditor','permissions':[]}");
            assertThat(groups.tryAdd(2)).startsWith("409").contains("have users, API keys or roles");
            groups.command(2, "role.remove", "{'name':'auditor'}");

            groups.add(2);
        }
    }
}
