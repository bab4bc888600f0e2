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
 * The stored ratios of Synap's CPU time to that of other servers. Each suite has its own, because the compilers get
 * further in a longer one. Confined to one thread.
 */
final class CpuRatioBaseline {
    private static final int FORMAT = 1;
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

    /** Ratios can be compared if these are equal. */
    static String kind(MachineInfo machine) {
        return machine.processor() + ", " + machine.cores() + " cores, Java "
                + Runtime.version().feature();
    }

    /** The kind of machine that has measured the suite; empty if the suite has no ratios. */
    Optional<String> machine() {
        return Optional.ofNullable(root.path(suite).path("machine").textValue());
    }

    /** The ratios of a family to those rivals that have the given versions, by their names. */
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

    /** Replaces the ratios of these families. Those of other families stay if they are from the same kind of machine. */
    void update(List<RegressionVerdict> verdicts, MachineInfo machine, Map<String, String> versions)
            throws IOException {
        if (!machine().equals(Optional.of(kind(machine)))) {
            root.putObject(suite).put("machine", kind(machine));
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
