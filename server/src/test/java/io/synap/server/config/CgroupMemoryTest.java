package io.synap.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reads a directory tree with the layout of {@code /sys/fs/cgroup}. */
final class CgroupMemoryTest {
    private static final String SERVICE = "0::/data.slice/synap.service";

    @TempDir
    private Path folder;

    @ParameterizedTest
    @CsvSource({
        // memory.max and memory.high of the slice, the same of the service, and the limit
        "500, max, max, max, 500",
        "max, 400, max, max, 400",
        "max, max, 300, max, 300",
        "max, max, max, 200, 200",
        "500, max, 900, 800, 500",
        "900, 800, 300, 700, 300",
        "max, max, max, max, 9223372036854775807"
    })
    void lowestLimitOfTheGroupAndItsAncestorsApplies(
            String sliceMax, String sliceHigh, String serviceMax, String serviceHigh, long limit) throws IOException {
        write("data.slice/memory.max", sliceMax);
        write("data.slice/memory.high", sliceHigh);
        write("data.slice/synap.service/memory.max", serviceMax);
        write("data.slice/synap.service/memory.high", serviceHigh);
        write("data.slice/other.service/memory.max", "1");

        assertThat(memberOf(SERVICE).limitBytes()).isEqualTo(limit);
    }

    @Test
    void limitThatIsSetLaterApplies() throws IOException {
        CgroupMemory memory = memberOf(SERVICE);
        assertThat(memory.limitBytes()).isEqualTo(Long.MAX_VALUE);

        write("data.slice/memory.high", "400");

        assertThat(memory.limitBytes()).isEqualTo(400);
    }

    @Test
    void rootIsTheGroupOfAContainerUnlessTheProcessIsOutsideItsNamespace() throws IOException {
        write("memory.max", "500");

        assertThat(memberOf("0::/").limitBytes()).isEqualTo(500);
        assertThat(memberOf("0::/host.slice/containerd:1f").limitBytes()).isEqualTo(500);
        assertThat(memberOf("0::/../other").limitBytes()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void version1HasTheLimitsInTheHierarchyOfTheMemoryController() throws IOException {
        write("memory/memory.limit_in_bytes", "9223372036854771712");
        write("memory/parent/memory.limit_in_bytes", "500");
        write("memory/parent/own/memory.limit_in_bytes", "900");
        write("memory/other/memory.limit_in_bytes", "1");

        CgroupMemory memory = memberOf("5:cpu,cpuacct:/other\n4:memory:/parent/own\n0::/");

        assertThat(memory.limitBytes()).isEqualTo(500);
        assertThat(memory.socketBytes()).isZero();
    }

    @Test
    void socketMemoryIsThatOfTheNearestGroupWithAMemoryController() throws IOException {
        CgroupMemory memory = memberOf(SERVICE);
        write("data.slice/memory.stat", "anon 9000\nsock 700\nshmem 0");
        assertThat(memory.socketBytes()).isEqualTo(700);

        write("data.slice/synap.service/memory.stat", "anon 5000\nsock_throttled 3\nsock 200\nshmem 0");
        assertThat(memory.socketBytes()).isEqualTo(200);
    }

    @Test
    void systemWithoutCgroupsHasNoLimit() {
        CgroupMemory memory = new CgroupMemory(folder.resolve("missing"), folder);

        assertThat(memory.limitBytes()).isEqualTo(Long.MAX_VALUE);
        assertThat(memory.socketBytes()).isZero();
    }

    private CgroupMemory memberOf(String groups) throws IOException {
        return new CgroupMemory(Files.writeString(folder.resolve("cgroup"), groups + "\n"), folder.resolve("mount"));
    }

    private void write(String name, String content) throws IOException {
        Path file = folder.resolve("mount").resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content + "\n");
    }
}
