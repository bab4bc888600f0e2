package io.synap.bench.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProcFsReaderTest {
    @Test
    void cpuTimeOfChildProcessesIsParsedEvenIfProcessNameContainsParentheses() {
        assertThat(ProcFsReader.parseChildrenTicks("7 (a) b (c) S 1 2 3 4 5 6 7 8 9 10 99 99 120 34 20 0"))
                .isEqualTo(154);
    }

    @Test
    void residentMemoryIsParsedFromTheVmRssLineInKib() {
        assertThat(ProcFsReader.parseResidentKib(List.of("Name:\tjava", "VmRSS:\t  681984 kB")))
                .isEqualTo(681_984);
    }

    @Test
    void openFileLimitIsTheSoftLimit() throws IOException {
        List<String> limits = List.of(
                "Limit                     Soft Limit           Hard Limit           Units     ",
                "Max processes             95889                95889                processes ",
                "Max open files            1024                 20000                files     ");
        assertThat(ProcFsReader.parseOpenFilesMax(limits)).isEqualTo(1024);
        assertThat(ProcFsReader.openFilesMax()).isPositive();
    }

    @Test
    void currentProcessHasPositiveCpuTimeAndResidentMemory() throws IOException {
        long pid = ProcessHandle.current().pid();
        assertThat(ProcFsReader.cpuMicros(pid)).isPositive();
        assertThat(ProcFsReader.residentKib(pid)).isPositive();
        assertThat(ProcFsReader.residentKibMax(pid)).isPositive();
    }

    @Test
    void cpuTimeReadFromProcfsMatchesTheValueReportedByProcessHandle() throws IOException {
        ProcessHandle self = ProcessHandle.current();
        long before = self.info().totalCpuDuration().orElseThrow().toMillis();
        long millis = ProcFsReader.cpuMicros(self.pid()) / 1000;
        long after = self.info().totalCpuDuration().orElseThrow().toMillis();

        // The JDK rounds user and system time down to 10 ms each.
        assertThat(millis).isBetween(before - 20, after + 40);
    }
}
