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
 * A list of texts that match a pattern, in the file, and the same elsewhere, where brackets and quotes are optional.
 *
 * @param form describes the pattern
 */
record ListSettingType(Pattern element, String form) implements SettingType {
    @Override
    public Optional<Object> read(Node node) {
        return switch (node) {
            case ScalarNode one when !one.getTag().equals(Tag.NULL) -> read(one.getValue());
            case SequenceNode list ->
                checked(list.getValue().stream()
                        .map(each -> each instanceof ScalarNode text ? text.getValue() : "")
                        .toList());
            default -> Optional.empty();
        };
    }

    @Override
    public Optional<Object> read(String text) {
        boolean bracketed = text.startsWith("[") && text.endsWith("]");
        String list = bracketed ? text.substring(1, text.length() - 1) : text;
        return checked(
                list.isBlank()
                        ? List.of()
                        : Stream.of(list.split(",", -1))
                                .map(each -> each.strip().replaceAll("^([\"'])(.*)\\1$", "$2"))
                                .toList());
    }

    private Optional<Object> checked(List<String> given) {
        return given.stream().allMatch(each -> element.matcher(each).matches()) ? Optional.of(given) : Optional.empty();
    }

    @Override
    public String allowed() {
        return form;
    }
}
