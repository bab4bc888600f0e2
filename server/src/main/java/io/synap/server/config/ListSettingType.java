package io.synap.server.config;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * A setting whose value is a list of strings that match a pattern. It is written as a YAML sequence, or as
 * comma-separated text with optional brackets and quotes.
 *
 * @param form describes the pattern in error messages
 */
record ListSettingType(Pattern element, String form) implements SettingType {
    @Override
    public Optional<Object> read(Node node) {
        return switch (node) {
            case ScalarNode scalar when !scalar.getTag().equals(Tag.NULL) -> read(scalar.getValue());
            case SequenceNode list ->
                validate(list.getValue().stream()
                        .map(item -> item instanceof ScalarNode text ? text.getValue() : "")
                        .toList());
            default -> Optional.empty();
        };
    }

    @Override
    public Optional<Object> read(String text) {
        boolean bracketed = text.startsWith("[") && text.endsWith("]");
        String list = bracketed ? text.substring(1, text.length() - 1) : text;
        return validate(
                list.isBlank()
                        ? List.of()
                        : Stream.of(list.split(",", -1))
                                .map(item -> item.strip().replaceAll("^([\"'])(.*)\\1$", "$2"))
                                .toList());
    }

    private Optional<Object> validate(List<String> values) {
        return values.stream().allMatch(item -> element.matcher(item).matches())
                ? Optional.of(values)
                : Optional.empty();
    }

    @Override
    public String allowed() {
        return form;
    }
}
