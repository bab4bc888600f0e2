package io.synap.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@code memory.max: auto} is derived from the container memory and the JVM's overhead. */
class ContainerMemoryTest {
    @ParameterizedTest
    @CsvSource({
        // A container with the launcher's heap and socket buffers for it.
        "256, 64, 32, 25",
        "512, 128, 64, 153",
        "1024, 256, 128, 409",
        "4096, 256, 256, 2457",
        // A laptop keeps most of what the server does not take for other programs.
        "16384, 256, 256, 9830",
        // A program with a heap of its own.
        "16384, 8192, 256, 6246"
    })
    void autoMemoryLimitSubtractsJvmOverhead(long total, long heap, long buffers, long budget) {
        assertThat(ContainerMemory.budget(total << 20, heap << 20, buffers << 20, false) >> 20)
                .isEqualTo(budget);
    }

    @Test
    void containerSmallerThanJvmOverheadIsRejected() {
        assertThatThrownBy(() -> ContainerMemory.budget(200 << 20, 64 << 20, 32 << 20, false))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("there are 200 MB, and the process takes up to 224 MB itself")
                .hasMessageContaining("or set memory.max");
    }

    @Test
    void clusterNodeHasLessMemoryForDataThanAStandaloneServer() {
        assertThat(ContainerMemory.budget(512 << 20, 128 << 20, 64 << 20, true) >> 20)
                .isEqualTo(76);
        assertThatThrownBy(() -> ContainerMemory.budget(256 << 20, 64 << 20, 32 << 20, true))
                .hasMessageContaining("at least 512 MB");
    }

    @ParameterizedTest
    @CsvSource({"63mb, auto, 16", "64mb, auto, 32", "30mb, 32mb, 32"})
    void automaticValueSizeLimitIsReducedWhenMaxmemoryIsSmall(
            String memory, String setting, int megabytes, @TempDir Path folder) {
        List<String> sets = List.of("memory.max=" + memory, "limits.value_bytes_max=" + setting);

        assertThat(SynapConfig.load(null, folder, Map.of(), sets).valueLimitBytes())
                .isEqualTo(megabytes << 20);
    }

    @Test
    void maxValueSizeDefaultsTo16Mb() {
        long bytes = SynapConfig.defaults().limits().valueBytesMax();

        assertThat(bytes).isEqualTo(16 << 20);
    }
}
