package io.synap.server.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.config.SynapConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SlowDiskNoteTest {
    @Test
    void slowFsyncIsExplainedByTheRateOfSequentialWrites() {
        assertThat(SlowDiskNote.describe(Duration.ofMillis(4)).orElseThrow())
                .contains("an fsync takes 4.0 ms", "at most 250 times a second");
    }

    @Test
    void fastFsyncNeedsNoNote() {
        assertThat(SlowDiskNote.describe(Duration.ofNanos(999_000))).isEmpty();
    }

    @Test
    void measurementCreatesNoDataFolderAndLeavesNoFile(@TempDir Path parent) {
        var _ = SlowDiskNote.measure(
                SynapConfig.load(null, Map.of(), List.of("persistence.dir=" + parent.resolve("data"))));
        assertThat(parent).isEmptyDirectory();
    }
}
