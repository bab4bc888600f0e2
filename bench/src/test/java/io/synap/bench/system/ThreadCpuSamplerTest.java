package io.synap.bench.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ThreadCpuSamplerTest {
    @TempDir
    private Path process;

    @Test
    void applicationCpuTimeExcludesJitThreadsAndIncludesExitedThreads() throws IOException {
        ThreadCpuSampler cpu = new ThreadCpuSampler(List.of(process));
        thread(1, "loop-0", 100);
        thread(2, "C2 CompilerThre", 5_000);
        thread(3, "worker", 20);
        assertThat(cpu.read()).isEqualTo(new ThreadCpuSampler.Reading(120, 5_000));

        thread(1, "loop-0", 107);
        Files.delete(process.resolve("task/3/schedstat"));
        assertThat(cpu.read()).isEqualTo(new ThreadCpuSampler.Reading(127, 5_000));
    }

    @Test
    void findsJitCompilerThreadsOfTheCurrentJvm() throws IOException {
        ThreadCpuSampler.Reading reading = new ThreadCpuSampler(List.of(Path.of("/proc/self"))).read();

        assertThat(reading.work()).isPositive();
        assertThat(reading.compiling()).isPositive();
    }

    private void thread(int id, String name, long nanos) throws IOException {
        Path folder = Files.createDirectories(process.resolve("task/" + id));
        Files.writeString(folder.resolve("comm"), name + "\n");
        Files.writeString(folder.resolve("schedstat"), nanos + " 3 4\n");
    }
}
