package io.synap.bench.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The CPUs of the servers and those of the load generator, as numbers for taskset(1). All servers get the same CPUs,
 * because only one has load at a time. Both lists are empty if nothing is pinned. Immutable.
 */
public record CpuPinning(List<Integer> servers, List<Integer> generator) {
    public static final CpuPinning NONE = new CpuPinning(List.of(), List.of());
    /**
     * The minimum core count for pinning by default. Below it a server would get one core, where its JIT compiler, log
     * writer and forks would preempt requests, unlike in production.
     */
    private static final int CORES_MIN = 4;

    private static final String TASKSET = "taskset";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /**
     * Chooses the pinning for this machine.
     *
     * @param requested whether to pin; null to pin only if there are enough cores
     * @throws IllegalArgumentException if pinning is requested but impossible
     */
    public static CpuPinning choose(@Nullable Boolean requested) throws IOException {
        if (!ExecutableFinder.isInstalled(TASKSET)) {
            if (Objects.equals(requested, true)) {
                throw new IllegalArgumentException("taskset is not installed");
            }
            return NONE;
        }
        return split(cores(), requested);
    }

    /**
     * Splits the cores evenly between servers and generator. SMT siblings stay together, because they share execution
     * units.
     */
    static CpuPinning split(List<List<Integer>> cores, @Nullable Boolean requested) {
        if (!Objects.requireNonNullElse(requested, cores.size() >= CORES_MIN)) {
            return NONE;
        }
        if (cores.size() < 2) {
            throw new IllegalArgumentException(
                    "the servers and the generator need a core each, and this machine has one");
        }
        // The generator gets the first cores, where the kernel does most of its own work.
        int half = cores.size() / 2;
        return new CpuPinning(cpus(cores.subList(half, cores.size())), cpus(cores.subList(0, half)));
    }

    private static List<Integer> cpus(List<List<Integer>> cores) {
        return cores.stream().flatMap(List::stream).sorted().toList();
    }

    /** The CPUs that this process may use, grouped by core. */
    private static List<List<Integer>> cores() throws IOException {
        Map<String, List<Integer>> cores = new LinkedHashMap<>();
        for (int cpu : parse(ProcFsReader.allowedCpus())) {
            Path siblings = Path.of("/sys/devices/system/cpu/cpu" + cpu, "topology", "thread_siblings_list");
            String core = Files.exists(siblings) ? Files.readString(siblings) : "cpu" + cpu;
            cores.computeIfAbsent(core, _ -> new ArrayList<>()).add(cpu);
        }
        return List.copyOf(cores.values());
    }

    /** Reads a list such as {@code 0-3,8}. */
    static List<Integer> parse(String list) {
        return Stream.of(list.split(",", -1))
                .map(range -> range.split("-", -1))
                .flatMap(ends -> IntStream.rangeClosed(
                                Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]))
                        .boxed())
                .toList();
    }

    /** Pins all threads of this process, which is a load generator too. */
    public void pinThisProcess(ChildProcessRegistry children) throws IOException, InterruptedException {
        if (!generator.isEmpty()) {
            String self = Long.toString(ProcessHandle.current().pid());
            children.startGenerator(
                            new ProcessBuilder(TASKSET, "--all-tasks", "--cpu-list", "--pid", list(generator), self))
                    .awaitSuccess(TASKSET, TIMEOUT);
        }
    }

    /** Wraps a command to run on the server CPUs. taskset execs the program, so the process id is the server's. */
    List<String> pinToServerCpus(List<String> command) {
        return servers.isEmpty()
                ? command
                : Stream.concat(Stream.of(TASKSET, "--cpu-list", list(servers)), command.stream())
                        .toList();
    }

    /** Describes the pinning for the report's machine line. */
    public String describe() {
        return servers.isEmpty()
                ? "nothing pinned"
                : "servers on CPUs " + list(servers) + " and the generator on " + list(generator);
    }

    private static String list(List<Integer> cpus) {
        return cpus.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
}
