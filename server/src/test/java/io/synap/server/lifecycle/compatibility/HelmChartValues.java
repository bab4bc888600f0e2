package io.synap.server.lifecycle.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Compares the values of the Helm chart with those of a released chart. Confined to one thread. */
final class HelmChartValues {
    static final Path SCHEMA = Path.of("../docker/helm/values.schema.json");

    /** Only Helm and parent charts read these values. */
    private static final Set<String> NOT_IN_TEMPLATES = Set.of("global", "enabled");

    private final StringBuilder templates = new StringBuilder();
    private final List<String> broken = new ArrayList<>();

    private HelmChartValues() {}

    /** Returns the values of a released schema that the chart lacks, restricts further, or names in no template. */
    static List<String> brokenSince(Path releasedSchema) throws IOException {
        HelmChartValues chart = new HelmChartValues();
        try (Stream<Path> files = Files.list(SCHEMA.resolveSibling("templates"))) {
            for (Path file : files.toList()) {
                chart.templates.append(Files.readString(file));
            }
        }
        ObjectMapper mapper = new ObjectMapper();
        chart.compare("", mapper.readTree(releasedSchema.toFile()), mapper.readTree(SCHEMA.toFile()));
        return chart.broken;
    }

    private void compare(String path, JsonNode released, JsonNode current) {
        current.properties().stream()
                .filter(rule -> !acceptsAsMuch(rule.getKey(), rule.getValue(), released.path(rule.getKey())))
                .forEach(rule -> broken.add("the chart restricts '" + path + "' by " + rule));
        released.path("properties").properties().forEach(value -> {
            String below = path.isEmpty() ? value.getKey() : path + "." + value.getKey();
            if (!current.path("properties").has(value.getKey())) {
                broken.add("the chart has no value " + below);
            } else if (!NOT_IN_TEMPLATES.contains(below) && !isInTemplate(value.getKey())) {
                broken.add("no template reads " + below);
            } else {
                compare(below, value.getValue(), current.path("properties").get(value.getKey()));
            }
        });
    }

    /** Templates reach values through variables and {@code with}, so only the last name of a path can be searched. */
    private boolean isInTemplate(String name) {
        return Pattern.compile("\\{\\{[^}]*\\." + name + "\\b")
                .matcher(templates)
                .find();
    }

    private static boolean acceptsAsMuch(String keyword, JsonNode current, JsonNode released) {
        return switch (keyword) {
            // Helm fills in a required value from the chart's defaults.
            case "properties", "description", "required" -> true;
            case "enum" ->
                released.isArray()
                        && current.valueStream()
                                .toList()
                                .containsAll(released.valueStream().toList());
            case "minimum" -> released.isNumber() && current.asLong() <= released.asLong();
            default -> current.equals(released);
        };
    }
}
