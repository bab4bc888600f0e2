package io.synap.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DemoDirectoryTest {
    @TempDir
    private Path parent;

    private Path killedDemo() throws IOException {
        DemoDirectory demo = DemoDirectory.create(parent);
        demo.lock().close();
        return demo.path();
    }

    @Test
    void cleanupOfLeftoverDemoDirectoriesSkipsDirectoryRenamedByUser() throws IOException {
        Path killed = killedDemo();
        Path kept = Files.move(killed, parent.resolve(killed.getFileName() + ".bak"));

        DemoDirectory.create(parent).delete();

        assertThat(kept).isNotEmptyDirectory();
    }

    @Test
    void directoryOfKilledDemoIsDeletedWithoutFollowingSymlinks(@TempDir Path other) throws IOException {
        Path file = Files.createFile(other.resolve("file"));
        Files.createSymbolicLink(
                Files.createDirectory(killedDemo().resolve("n1")).resolve("link"), other);

        DemoDirectory.create(parent).delete();

        assertThat(parent).isEmptyDirectory();
        assertThat(file).exists();
    }
}
