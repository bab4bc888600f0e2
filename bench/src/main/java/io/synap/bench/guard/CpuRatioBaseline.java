package io.synap.bench.guard;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.bench.system.MachineInfo;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The baseline file of the performance regression check. It stores, per workload ("family" in the JSON), the ratio of
 * Synap's CPU time to that of other servers such as Redis ("peers"). The short and the full suite have separate ratios,
 * because a longer suite gives the JIT compiler more time. Confined to one thread.
 */
final class CpuRatioBaseline {
    private static final int FORMAT = 1;

    /** Ratios are rounded to four decimal places. */
    private static final double PRECISION = 1e4;

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path file;
    private final String suite;
    private final ObjectNode root;

    private CpuRatioBaseline(Path file, String suite, ObjectNode root) {
        this.file = file;
        this.suite = suite;
        this.root = root;
    }

    /** A file that does not exist is an empty baseline. */
    static CpuRatioBaseline read(Path file, String suite) throws IOException {
        if (!Files.exists(file)) {
            return new CpuRatioBaseline(file, suite, JSON.createObjectNode().put("format", FORMAT));
        }
        try {
            if (JSON.readTree(file.toFile()) instanceof ObjectNode root
                    && root.path("format").asInt() == FORMAT
                    && !root.has("rows")) {
                return new CpuRatioBaseline(file, suite, root);
            }
        } catch (JacksonException e) {
            throw new MeasurementException(file + " is not JSON: " + e.getOriginalMessage(), e);
        }
        throw new MeasurementException(file + " is not a baseline of the guard in format " + FORMAT);
    }

    /** Describes the processor, core count and Java version. Ratios are comparable only if these match. */
    static String machineType(MachineInfo machine) {
        return machine.processor() + ", " + machine.cores() + " cores, Java "
                + Runtime.version().feature();
    }

    /** The {@link #machineType} on which the suite was measured; empty if the suite has no ratios. */
    Optional<String> machine() {
        return Optional.ofNullable(root.path(suite).path("machine").textValue());
    }

    /** Returns a workload's stored ratios for the given peer versions, keyed by peer name. */
    Map<String, Double> ratios(String family, Map<String, String> versions) {
        Map<String, Double> ratios = new TreeMap<>();
        versions.forEach((name, version) -> {
            double ratio = root.path(suite)
                    .path("cpu_ratios")
                    .path(family)
                    .path(version)
                    .asDouble();
            if (ratio > 0) {
                ratios.put(name, ratio);
            }
        });
        return ratios;
    }

    /**
     * Replaces the ratios of the measured workloads. Other ratios are retained if they come from the same machine type.
     */
    void update(List<RegressionVerdict> verdicts, MachineInfo machine, Map<String, String> versions)
            throws IOException {
        if (!machine().equals(Optional.of(machineType(machine)))) {
            root.putObject(suite).put("machine", machineType(machine));
        }
        ObjectNode families =
                root.withObjectProperty(suite).put("date", machine.date()).withObjectProperty("cpu_ratios");
        for (RegressionVerdict verdict : verdicts) {
            if (!verdict.ratios().isEmpty()) {
                ObjectNode family = families.putObject(verdict.family());
                verdict.ratios()
                        .forEach((name, ratio) -> family.put(
                                versions.getOrDefault(name, name), Math.round(ratio * PRECISION) / PRECISION));
            }
        }
        Files.writeString(file, JSON.writerWithDefaultPrettyPrinter().writeValueAsString(root) + "\n");
    }
}
