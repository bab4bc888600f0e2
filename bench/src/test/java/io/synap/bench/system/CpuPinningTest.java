package io.synap.bench.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CpuPinningTest {
    private static final List<List<Integer>> TWO_CORES = List.of(List.of(0), List.of(1));

    @Test
    void twoCoreMachineUsesCpuPinningOnlyWhenExplicitlyEnabled() {
        assertThat(CpuPinning.split(TWO_CORES, null)).isEqualTo(CpuPinning.NONE);
        assertThat(CpuPinning.split(TWO_CORES, true).describe()).isEqualTo("servers on CPUs 1 and the generator on 0");
        assertThatThrownBy(() -> CpuPinning.split(List.of(List.of(0, 1)), true)).hasMessageContaining("a core each");
    }

    @Test
    void hyperthreadSiblingsAreAssignedToTheSameCpuSet() {
        List<List<Integer>> cores = List.of(List.of(0, 4), List.of(1, 5), List.of(2, 6), List.of(3, 7));

        assertThat(CpuPinning.split(cores, null))
                .isEqualTo(new CpuPinning(CpuPinning.parse("2-3,6,7"), CpuPinning.parse("0-1,4-5")));
        assertThat(CpuPinning.split(cores, false)).isEqualTo(CpuPinning.NONE);
    }

    @Test
    @Tag("ci")
    void childProcessIsPinnedToTheServerCpus(@TempDir Path folder) throws IOException, InterruptedException {
        assumeTrue(ExecutableFinder.isInstalled("taskset"));
        int cpu = CpuPinning.parse(ProcFsReader.allowedCpus()).getLast();
        try (ChildProcessRegistry children =
                new ChildProcessRegistry(folder, new CpuPinning(List.of(cpu), List.of()))) {
            assertThat(children.start(new ProcessBuilder("cat", "/proc/self/status"))
                            .awaitSuccess("cat", Duration.ofMinutes(1)))
                    .contains("Cpus_allowed_list:\t" + cpu);
        }
    }
}
