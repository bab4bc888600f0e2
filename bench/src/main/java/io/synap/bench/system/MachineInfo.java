package io.synap.bench.system;

import com.fasterxml.jackson.annotation.JsonAlias;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.LocalDate;
import org.jspecify.annotations.Nullable;

/**
 * Where and when the metrics were measured.
 *
 * @param peers the names and versions of the other servers; older results have {@code redis} instead
 * @param pinning which CPUs the servers and the generator had; older results lack it
 */
public record MachineInfo(
        String processor,
        int cores,
        String kernel,
        String jdk,
        @JsonAlias("redis") String peers,
        String filesystem,
        String date,
        @Nullable String pinning) {
    public MachineInfo(
            String processor, int cores, String kernel, String jdk, String peers, String filesystem, String date) {
        this(processor, cores, kernel, jdk, peers, filesystem, date, null);
    }

    public static MachineInfo describe(String peers, Path workFolder, Clock clock) throws IOException {
        return describe(peers, workFolder, CpuPinning.NONE, clock);
    }

    public static MachineInfo describe(String peers, Path workFolder, CpuPinning pinning, Clock clock)
            throws IOException {
        int pinned = pinning.servers().size() + pinning.generator().size();
        return new MachineInfo(
                processorName(),
                pinned > 0 ? pinned : Runtime.getRuntime().availableProcessors(),
                "Linux "
                        + Files.readString(Path.of("/proc/sys/kernel/osrelease"))
                                .strip(),
                System.getProperty("java.vendor") + " " + Runtime.version(),
                peers,
                Files.getFileStore(Files.createDirectories(workFolder)).type(),
                LocalDate.now(clock).toString(),
                pinning.describe());
    }

    public String line() {
        return "%s, %d cores%s, %s, JDK %s, %s, data on %s, %s"
                .formatted(
                        processor, cores, pinning == null ? "" : ", " + pinning, kernel, jdk, peers, filesystem, date);
    }

    private static String processorName() throws IOException {
        return Files.readAllLines(Path.of("/proc/cpuinfo")).stream()
                .filter(line -> line.startsWith("model name"))
                .map(line -> line.substring(line.indexOf(':') + 1).strip())
                .findFirst()
                .orElse(System.getProperty("os.arch", "unknown processor"));
    }
}
