package io.synap.server.data.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.files.DiskFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.server.core.node.RedisDatabaseService;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.EffectivePermissions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which changes a watch on keys receives. */
final class KeyWatchFilterTest {
    @Test
    void keyWatcherIsNotifiedOfSwapdbOnlyIfItInvolvesDatabaseZero(@TempDir Path folder) throws IOException {
        try (ChangeFeedFixture fixture =
                new ChangeFeedFixture(folder, new DiskFileStore(), FsyncPolicy.OS, ChangeFeedLimits.DEFAULTS)) {
            ChangeFeedPosition start = fixture.feed.latestPosition();
            ShardAccessor access = fixture.newAccess();
            RedisDatabaseService databases = new RedisDatabaseService(fixture.node, access);
            databases.swap(0, 1, EffectivePermissions.ALL);
            databases.swap(2, 0, EffectivePermissions.ALL);
            databases.swap(3, 4, EffectivePermissions.ALL);
            access.endBatch();
            fixture.awaitWritten();

            assertThat(fixture.readAll(start, ChangeFeedFilter.ofKeys(List.of("k"), EffectivePermissions.ALL)))
                    .map(ChangeFeedEntry::operation)
                    .containsExactly("swapped", "swapped");
        }
    }
}
