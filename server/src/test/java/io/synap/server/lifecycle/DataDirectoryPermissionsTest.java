package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.testkit.ShardGroupCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Other users of the machine cannot read the data, even in a directory that the operator has created. */
final class DataDirectoryPermissionsTest {
    @TempDir
    Path folder;

    @Test
    void logAndSearchIndexArePrivate() throws IOException {
        Path data = createOpenDirectory("data");
        try (LogServerFixture server = LogServerFixture.start("persistence.enabled=true", "persistence.dir=" + data)) {
            var _ = server.newProject();
            Eventually.until(() -> Files.exists(data.resolve("log-index")));
        }

        assertEntriesArePrivate(data, "MANIFEST");
    }

    @Test
    void raftLogIsPrivate() throws IOException {
        Path data = createOpenDirectory("group1");
        try (ShardGroupCluster cluster = new ShardGroupCluster(folder, 1, null)) {
            cluster.startFirst(1);
        }

        assertEntriesArePrivate(data, "consensus");
    }

    private Path createOpenDirectory(String name) throws IOException {
        return Files.setPosixFilePermissions(
                Files.createDirectory(folder.resolve(name)), PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private static void assertEntriesArePrivate(Path data, String expectedEntry) throws IOException {
        List<Path> entries;
        try (Stream<Path> listed = Files.list(data)) {
            entries = listed.toList();
        }
        assertThat(entries)
                .contains(data.resolve(expectedEntry))
                .allSatisfy(entry -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(entry)))
                        .as("%s", entry)
                        .endsWith("------"));
    }
}
