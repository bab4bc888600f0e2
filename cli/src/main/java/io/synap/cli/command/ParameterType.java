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
final class ParameterType<T> {
    static final ParameterType<Boolean> FLAG = of(RequestBuilder::flag, boolean.class);
    static final ParameterType<Boolean> BOOLEAN =
            of((request, field, value) -> request.json(field, value.toString()), Boolean.class);
    static final ParameterType<String> TEXT = of(RequestBuilder::text, String.class);
    static final ParameterType<String> CONTENT = of(RequestBuilder::text, String.class);
    static final ParameterType<String> JSON = of(RequestBuilder::json, String.class);
    static final ParameterType<Long> NUMBER = of(RequestBuilder::number, Long.class);
    static final ParameterType<Long> SIGNED = of(RequestBuilder::number, Long.class);
    static final ParameterType<String> DECIMAL = of(RequestBuilder::text, String.class);
    static final ParameterType<Long> SIZE =
            new ParameterType<>(RequestBuilder::number, List.of(), ParameterType::size, Long.class);
    static final ParameterType<Duration> TIME =
            of((request, field, value) -> request.number(field, value.toMillis()), Duration.class);
    static final ParameterType<Instant> INSTANT =
            of((request, field, value) -> request.number(field, value.toEpochMilli()), Instant.class);
    static final ParameterType<Path> FILE =
            of((request, field, value) -> request.text(field, value.toString()), Path.class);
    static final ParameterType<List<String>> TEXTS = of(RequestBuilder::texts, List.class, String.class);
    static final ParameterType<List<Long>> NUMBERS = of(RequestBuilder::numbers, List.class, Long.class);
    static final ParameterType<Map<String, String>> PAIRS =
            of(RequestBuilder::texts, Map.class, String.class, String.class);
    static final ParameterType<Map<String, String>> FIELDS =
            of((request, _, value) -> value.forEach(request::text), Map.class, String.class, String.class);
    static final ParameterType<Map<Integer, Long>> OFFSETS =
            of(ParameterType::addOffsets, Map.class, Integer.class, Long.class);

    /** Adds a value to a request. */
    @FunctionalInterface
    interface Encoder<T> {
        void add(RequestBuilder request, String field, T value);
    }

    final Encoder<T> encoder;
    /** The type, or the collection and the types of its elements. */
    private final Class<?>[] types;
    /** The allowed values, if there are only a few. */
    private final List<String> words;

    private final @Nullable ITypeConverter<?> converter;

    private ParameterType(
            Encoder<T> encoder, List<String> words, @Nullable ITypeConverter<?> converter, Class<?>... types) {
        this.encoder = encoder;
        this.words = words;
        this.converter = converter;
        this.types = types;
    }

    private static <T> ParameterType<T> of(Encoder<T> encoder, Class<?>... types) {
        return new ParameterType<>(encoder, List.of(), null, types);
    }

    static <E extends Enum<E>> ParameterType<E> constant(Class<E> type) {
        return of((request, field, value) -> request.text(field, value.name()), type);
    }

    static ParameterType<String> oneOf(String... words) {
        return new ParameterType<>(RequestBuilder::text, List.of(words), text -> word(text, words), String.class);
    }

    static ParameterType<List<String>> anyOf(String... words) {
        return new ParameterType<>(
                RequestBuilder::texts, List.of(words), text -> word(text, words), List.class, String.class);
    }

    private static String word(String text, String... words) {
        for (String word : words) {
            if (word.replace('_', '-').equalsIgnoreCase(text.replace('_', '-'))) {
                return word.toLowerCase(Locale.ROOT);
            }
        }
        throw new TypeConversionException("'" + text + "' is not one of " + String.join(", ", words));
    }

    static Long size(String text) {
        return ByteSize.parse(text)
                .orElseThrow(() -> new TypeConversionException(
                        "'" + text + "' is not a size; use for example 4096, 64KB or 10MB"));
    }

    private static void addOffsets(RequestBuilder request, String field, Map<Integer, Long> offsets) {
        List<RequestBuilder> partitions = new TreeMap<>(offsets)
                .entrySet().stream()
                        .map(each -> new RequestBuilder()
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
        return types.length > 1 && !words.isEmpty() ? "," : "";
    }

    /** The allowed values for the completion in shells; null if there are too many. */
    @Nullable
    List<String> candidates() {
        return words.isEmpty()
                ? null
                : words.stream().map(word -> word.replace('_', '-')).toList();
    }
}
