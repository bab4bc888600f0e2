package io.synap.cli.command;

import io.synap.protocol.text.ByteSize;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a parameter's text, and encodes the value into a request. Immutable; compared by identity. */
final class CliParameterType<T> {
    static final CliParameterType<Boolean> FLAG = of(CliRequestBuilder::flag, boolean.class);
    static final CliParameterType<Boolean> BOOLEAN =
            of((request, field, value) -> request.json(field, value.toString()), Boolean.class);
    static final CliParameterType<String> TEXT = of(CliRequestBuilder::text, String.class);

    /**
     * Text, {@code -} for standard input, or {@code @FILE}. {@link CliInvocation} recognizes this instance and reads
     * the content.
     */
    static final CliParameterType<String> CONTENT = of(CliRequestBuilder::text, String.class);

    static final CliParameterType<String> JSON = of(CliRequestBuilder::json, String.class);
    static final CliParameterType<Long> NUMBER = of(CliRequestBuilder::number, Long.class);

    /**
     * A number that may start with a minus sign. It is a separate instance so that the parser setup can recognize it.
     */
    static final CliParameterType<Long> SIGNED = of(CliRequestBuilder::number, Long.class);

    static final CliParameterType<String> DECIMAL = of(CliRequestBuilder::text, String.class);
    static final CliParameterType<Long> SIZE =
            new CliParameterType<>(CliRequestBuilder::number, List.of(), CliParameterType::parseSize, Long.class);
    static final CliParameterType<Duration> TIME =
            of((request, field, value) -> request.number(field, value.toMillis()), Duration.class);
    static final CliParameterType<Instant> INSTANT =
            of((request, field, value) -> request.number(field, value.toEpochMilli()), Instant.class);
    static final CliParameterType<Path> FILE =
            of((request, field, value) -> request.text(field, value.toString()), Path.class);
    static final CliParameterType<List<String>> TEXTS = of(CliRequestBuilder::texts, List.class, String.class);
    static final CliParameterType<List<Long>> NUMBERS = of(CliRequestBuilder::numbers, List.class, Long.class);
    static final CliParameterType<Map<String, String>> PAIRS =
            of(CliRequestBuilder::texts, Map.class, String.class, String.class);

    /** NAME=VALUE pairs that become top-level request fields, whereas {@link #PAIRS} become one object. */
    static final CliParameterType<Map<String, String>> FIELDS =
            of((request, _, value) -> value.forEach(request::text), Map.class, String.class, String.class);

    static final CliParameterType<Map<Integer, Long>> OFFSETS =
            of(CliParameterType::addOffsets, Map.class, Integer.class, Long.class);

    /** Adds a value to a request. */
    @FunctionalInterface
    interface Encoder<T> {
        void add(CliRequestBuilder request, String field, T value);
    }

    final Encoder<T> encoder;
    /** The type, or the collection and the types of its elements. */
    private final Class<?>[] types;
    /** The allowed values of a choice; empty for other types. */
    private final List<String> allowedValues;

    private final @Nullable ITypeConverter<?> converter;

    private CliParameterType(
            Encoder<T> encoder, List<String> allowedValues, @Nullable ITypeConverter<?> converter, Class<?>... types) {
        this.encoder = encoder;
        this.allowedValues = allowedValues;
        this.converter = converter;
        this.types = types;
    }

    private static <T> CliParameterType<T> of(Encoder<T> encoder, Class<?>... types) {
        return new CliParameterType<>(encoder, List.of(), null, types);
    }

    static <E extends Enum<E>> CliParameterType<E> constant(Class<E> type) {
        return of((request, field, value) -> request.text(field, value.name()), type);
    }

    static CliParameterType<String> oneOf(String... allowedValues) {
        return new CliParameterType<>(
                CliRequestBuilder::text,
                List.of(allowedValues),
                text -> parseChoice(text, allowedValues),
                String.class);
    }

    static CliParameterType<List<String>> anyOf(String... allowedValues) {
        return new CliParameterType<>(
                CliRequestBuilder::texts,
                List.of(allowedValues),
                text -> parseChoice(text, allowedValues),
                List.class,
                String.class);
    }

    private static String parseChoice(String text, String... allowedValues) {
        for (String word : allowedValues) {
            if (word.replace('_', '-').equalsIgnoreCase(text.replace('_', '-'))) {
                return word.toLowerCase(Locale.ROOT);
            }
        }
        throw new TypeConversionException("'" + text + "' is not one of " + String.join(", ", allowedValues));
    }

    static Long parseSize(String text) {
        return ByteSize.parse(text)
                .orElseThrow(() -> new TypeConversionException(
                        "'" + text + "' is not a size; use for example 4096, 64KB or 10MB"));
    }

    private static void addOffsets(CliRequestBuilder request, String field, Map<Integer, Long> offsets) {
        List<CliRequestBuilder> partitions = new TreeMap<>(offsets)
                .entrySet().stream()
                        .map(each -> new CliRequestBuilder()
                                .number("partition_id", each.getKey())
                                .number("offset", each.getValue()))
                        .toList();
        request.objects(field, partitions);
    }

    Class<?> type() {
        return types[0];
    }

    Class<?>[] elementTypes() {
        return types.length == 1 ? types : Arrays.copyOfRange(types, 1, types.length);
    }

    ITypeConverter<?>[] converters() {
        return converter == null ? new ITypeConverter<?>[0] : new ITypeConverter<?>[] {converter};
    }

    /** The pattern that separates the values of one option; empty if it takes one value. */
    String separator() {
        return types.length > 1 && !allowedValues.isEmpty() ? "," : "";
    }

    /** Returns the shell completion candidates, or null if the type has no fixed set of values. */
    @Nullable
    List<String> candidates() {
        return allowedValues.isEmpty()
                ? null
                : allowedValues.stream().map(word -> word.replace('_', '-')).toList();
    }
}
