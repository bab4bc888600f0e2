package io.synap.cli.command;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * An option or an argument of a command. Immutable.
 *
 * @param synopsis as the help shows it: {@code -n, --limit N}, {@code --raw}, {@code KEY}, {@code [PATTERN]},
 *     {@code KEY...} or {@code [ID...]}
 * @param field the field of the request that carries the value, such as {@code key}, or {@code retention.count} for a field
 *     within an object; empty if the value is not sent
 * @param isRequired whether an option is required; for arguments the synopsis shows it
 */
public record CliParameter<T>(
        String synopsis,
        CliParameterType<T> type,
        String field,
        String description,
        Optional<T> defaultValue,
        boolean isRequired) {

    static <T> CliParameter<T> of(String synopsis, CliParameterType<T> type, String field, String description) {
        return new CliParameter<>(synopsis, type, field, description, Optional.empty(), /* isRequired= */ false);
    }

    public static CliParameter<Boolean> flag(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.FLAG, field, description);
    }

    /** Creates an option that takes {@code true} or {@code false}. Both values are sent to the server. */
    public static CliParameter<Boolean> bool(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.BOOLEAN, field, description);
    }

    public static CliParameter<String> text(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.TEXT, field, description);
    }

    /** A text, {@code -} for standard input, or {@code @FILE}; see {@link CliInvocation#content}. */
    public static CliParameter<String> content(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.CONTENT, field, description);
    }

    /** A JSON document. */
    public static CliParameter<String> json(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.JSON, field, description);
    }

    public static CliParameter<Long> number(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.NUMBER, field, description);
    }

    /** A number that may be negative. */
    public static CliParameter<Long> signed(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.SIGNED, field, description);
    }

    /** A number with decimals that may be negative. */
    public static CliParameter<String> decimal(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.DECIMAL, field, description);
    }

    /** A number of bytes, such as {@code 64MB}. */
    public static CliParameter<Long> size(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.SIZE, field, description);
    }

    /** A duration, which is sent in milliseconds. */
    public static CliParameter<Duration> time(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.TIME, field, description);
    }

    /** A timestamp, which is sent in epoch milliseconds. */
    public static CliParameter<Instant> instant(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.INSTANT, field, description);
    }

    public static CliParameter<Path> file(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.FILE, field, description);
    }

    public static CliParameter<List<String>> texts(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.TEXTS, field, description);
    }

    public static CliParameter<List<Long>> numbers(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.NUMBERS, field, description);
    }

    /** A repeatable {@code NAME=VALUE} parameter. The pairs are sent as one object. */
    public static CliParameter<Map<String, String>> pairs(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.PAIRS, field, description);
    }

    /** A repeatable {@code NAME=VALUE} parameter. Each pair is sent as a top-level request field. */
    public static CliParameter<Map<String, String>> fields(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.FIELDS, field, description);
    }

    /** A repeatable {@code PARTITION=OFFSET} parameter. */
    public static CliParameter<Map<Integer, Long>> offsets(String synopsis, String field, String description) {
        return of(synopsis, CliParameterType.OFFSETS, field, description);
    }

    /**
     * A value from a fixed set, which is sent in lower case. Matching is case-insensitive and treats dashes as
     * underscores.
     */
    public static CliParameter<String> choice(
            String synopsis, String field, String description, String... allowedValues) {
        return of(synopsis, CliParameterType.oneOf(allowedValues), field, description);
    }

    /** A comma-separated list of values from a fixed set. */
    public static CliParameter<List<String>> choices(
            String synopsis, String field, String description, String... allowedValues) {
        return of(synopsis, CliParameterType.anyOf(allowedValues), field, description);
    }

    /** A constant of an enum, which is not sent. */
    public static <E extends Enum<E>> CliParameter<E> constant(String synopsis, Class<E> type, String description) {
        return of(synopsis, CliParameterType.constant(type), "", description);
    }

    public CliParameter<T> withDefault(T value) {
        return new CliParameter<>(synopsis, type, field, description, Optional.of(value), isRequired);
    }

    public CliParameter<T> required() {
        return new CliParameter<>(synopsis, type, field, description, defaultValue, /* isRequired= */ true);
    }

    /** Whether the value may start with a minus sign. */
    boolean canBeNegative() {
        return type == CliParameterType.SIGNED || type == CliParameterType.DECIMAL;
    }

    boolean isOption() {
        return synopsis.startsWith("-");
    }

    ArgSpec toSpec(int position) {
        return isOption() ? option() : argument(position);
    }

    private OptionSpec option() {
        // Splits a synopsis such as "-n, --limit N" into the option names and the value label, if there is one.
        List<String> names = new ArrayList<>(List.of(synopsis.split(",? ", -1)));
        String label = names.getLast().startsWith("-") ? "" : names.removeLast();
        OptionSpec.Builder option = OptionSpec.builder(names.toArray(String[]::new));
        if (!label.isEmpty()) {
            option.arity(type == CliParameterType.BOOLEAN ? "0..1" : "1");
        }
        // Without an explicit arity, a flag also accepts "=true" and "=false".
        return option.paramLabel(label)
                .fallbackValue(type == CliParameterType.BOOLEAN ? "true" : "")
                .required(isRequired)
                .usageHelp(names.contains("--help"))
                .type(type.type())
                .auxiliaryTypes(type.elementTypes())
                .converters(type.converters())
                .completionCandidates(type.candidates())
                .splitRegex(type.separator())
                .description(description)
                .build();
    }

    private PositionalParamSpec argument(int position) {
        boolean isOptional = synopsis.startsWith("[");
        boolean isRepeated = synopsis.contains("...");
        return PositionalParamSpec.builder()
                .paramLabel(synopsis.replaceAll("\\[|]|\\.\\.\\.", ""))
                .index(isRepeated ? position + "..*" : Integer.toString(position))
                .arity((isOptional ? "0" : "1") + (isRepeated ? "..*" : isOptional ? "..1" : ""))
                .required(!isOptional)
                .type(type.type())
                .auxiliaryTypes(type.elementTypes())
                .description(description.isEmpty() ? new String[0] : new String[] {description})
                .build();
    }
}
