package io.synap.logs.query.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TemporaryIndexDirectoryTest {
    @Test
    void startupDeletesTempIndexOfKilledServerButKeepsThatOfRunningServer(@TempDir Path parent) throws IOException {
        Path other = Files.createDirectories(parent.resolve("other/index"));
        Path link = Files.createSymbolicLink(parent.resolve("synap-log-index1"), other.getParent());
        try (TemporaryIndexDirectory running = TemporaryIndexDirectory.createIn(parent)) {
            Path segment =
                    Files.createFile(Files.createDirectory(running.index()).resolve("_0.cfs"));
            Path killed = parent.resolve("synap-log-index2");
            Files.createFile(Files.createDirectories(killed.resolve("index")).resolve("_0.cfs"));
            Files.createFile(killed.resolve("server.lock"));

            TemporaryIndexDirectory.createIn(parent).close();

            assertThat(killed).doesNotExist();
            assertThat(segment).exists();
        }
        assertThat(parent.toFile().list())
                .containsExactlyInAnyOrder("other", link.getFileName().toString());
        assertThat(other).exists();
    }
}
