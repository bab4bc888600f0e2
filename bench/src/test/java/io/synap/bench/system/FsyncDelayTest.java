package io.synap.bench.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FsyncDelayTest {
    private static final int DELAY_MILLIS = 200;

    /** Only the lower bound is checked, which a busy machine cannot break. */
    @Test
    void fsyncAndFdatasyncOfAServerTakeAtLeastTheDelay(@TempDir Path folder) throws IOException, InterruptedException {
        assumeTrue(ExecutableFinder.isInstalled(FsyncDelay.COMPILER) && Files.exists(Path.of("/proc/self/maps")));
        String file = Files.createFile(folder.resolve("log")).toString();
        try (ChildProcessRegistry children = new ChildProcessRegistry(folder)) {
            FsyncDelay.install(children, DELAY_MILLIS);

            for (List<String> command : List.of(List.of("sync", file), List.of("sync", "--data", file))) {
                long start = System.nanoTime();
                var _ = children.start(new ProcessBuilder(command)).awaitSuccess("sync", Duration.ofSeconds(20));

                assertThat(Duration.ofNanos(System.nanoTime() - start))
                        .as(command.toString())
                        .isGreaterThanOrEqualTo(Duration.ofMillis(DELAY_MILLIS));
            }
        }
    }
}
