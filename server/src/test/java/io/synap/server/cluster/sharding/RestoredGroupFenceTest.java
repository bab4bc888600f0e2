package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.files.DiskFileStore;
import io.synap.server.Eventually;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Group 1 is restored while group 2 is down, and one of its shards has left since the backup. */
@Timeout(120)
@Tag("nightly")
class RestoredGroupFenceTest {
    private Path folder;
    private TwoGroupCluster groups;

    @BeforeEach
    void restore(@TempDir Path temporary) throws IOException {
        folder = temporary;
        groups = new TwoGroupCluster(folder).join();
        groups.call(1, "MSET", "{left}key", "old", "{stayed}key", "old");
        groups.stop(1);
        BackupCreator.create(folder.resolve("group1"), new DiskFileStore(), folder.resolve("backup"));
        groups.start(1);
        groups.awaitLeader(1);
        groups.awaitKnown();
        groups.move("{left}", 2);
        groups.call(2, "SET", "{left}key", "later");
        groups.stop(2);
        groups.stop(1);
        BackupRestorer.restore(
                folder.resolve("backup"),
                folder.resolve("restored"),
                new DiskFileStore(),
                Clock.systemUTC(),
                new Random(1));
        startRestored(true);
    }

    private void startRestored(boolean keepsData) throws IOException {
        groups.stop(1);
        groups.start(1, "persistence.dir=" + folder.resolve("restored"), "cluster.keep_data=" + keepsData);
        groups.awaitLeader(1);
    }

    @AfterEach
    void stop() {
        groups.close();
    }

    @Test
    void noShardIsServedUntilTheOtherGroupHasAnswered() throws IOException {
        assertThat(groups.call(1, "SET", "{left}key", "lost")).asString().contains("TRYAGAIN", "restored");
        startRestored(false);
        assertThat(groups.node(1).groups().served()).isZero();

        groups.start(2);

        Eventually.untilAskingRarely(() -> "old".equals(groups.call(1, "GET", "{stayed}key")));
        assertThat(groups.call(1, "GET", "{left}key")).asString().contains("MOVED");
        assertThat(groups.call(2, "GET", "{left}key")).isEqualTo("later");
    }

    @Test
    void takeOverGivesUpTheOtherGroupForGood() throws IOException {
        assertThat(groups.post(1, "/cluster/take-over", "{\"group\":1,\"lost\":[2]}"))
                .isEqualTo("200 {\"shards\":0}");
        assertThat(groups.call(1, "GETSET", "{left}key", "again")).isEqualTo("old");

        startRestored(false);

        assertThat(groups.call(1, "GET", "{left}key")).isEqualTo("again");
    }
}
