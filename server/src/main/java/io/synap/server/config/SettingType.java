package io.synap.server.config;

import io.synap.protocol.text.ByteSize;
import io.synap.protocol.text.Durations;
import io.synap.protocol.text.FilePaths;
import java.nio.file.InvalidPathException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.Tag;

/** The type of a setting's values. Immutable. */
sealed interface SettingType permits SettingType.Scalar, MapSettingType, ListSettingType, OneOrMoreSettingType {
    /** Parses a YAML node of the configuration file; returns empty if the value is invalid. */
    Optional<Object> read(Node node);

    /** Parses a value given as text, such as an environment variable; returns empty if it is invalid. */
    Optional<Object> read(String text);

    /** The canonical text of a value, which {@link #read(String)} accepts. */
    default String write(Object value) {
        return value.toString();
    }

    /** Describes the allowed values, to follow "allowed: ". */
    String allowed();

    /**
     * Whether a value can contain an API key. If so, error messages do not quote the value, and {@link #write} redacts
     * the key.
     */
    default boolean hasSecrets() {
        return false;
    }

    /** Returns the keywords that this type accepts, such as enum values; empty if it has none. */
    default List<String> words() {
        return List.of();
    }

    /** A type whose values are a single word or text. */
    sealed interface Scalar extends SettingType {
        @Override
        default Optional<Object> read(Node node) {
            return node instanceof ScalarNode scalar && !scalar.getTag().equals(Tag.NULL)
                    ? read(scalar.getValue())
                    : Optional.empty();
        }
    }

    /** A boolean. */
    record Switch() implements Scalar {
        @Override
        public Optional<Object> read(String text) {
            return switch (text) {
                case "true", "True", "TRUE" -> Optional.of(true);
                case "false", "False", "FALSE" -> Optional.of(false);
                default -> Optional.empty();
            };
        }

        @Override
        public String allowed() {
            return "true or false";
        }

        @Override
        public List<String> words() {
            return List.of("true", "false");
        }
    }

    record WholeNumber(int least, int greatest) implements Scalar {
        @Override
        public Optional<Object> read(String text) {
            try {
                int number = Integer.parseInt(text);
                return number >= least && number <= greatest ? Optional.of(number) : Optional.empty();
            } catch (NumberFormatException e) {
                return Optional.empty();
            }
        }

        @Override
        public String allowed() {
            return greatest == Integer.MAX_VALUE
                    ? "a whole number from " + least
                    : "a whole number from " + least + " to " + greatest;
        }
    }

    /** A whole number in the unit at the end of the setting's name, or a duration with its own unit. */
    record Time(WholeNumber count, ChronoUnit unit) implements Scalar {
        @Override
        public Optional<Object> read(String text) {
            Optional<Object> number = count.read(text);
            return number.isPresent() || text.matches("[-+0-9]*") ? number : count.read(toUnitCount(text));
        }

        /** Converts a duration to a whole number of units, or to an empty string if that is not possible. */
        private String toUnitCount(String text) {
            try {
                Duration time = Durations.parse(text);
                long units = time.dividedBy(unit.getDuration());
                return unit.getDuration().multipliedBy(units).equals(time) ? Long.toString(units) : "";
            } catch (IllegalArgumentException e) {
                return "";
            }
        }

        @Override
        public String write(Object value) {
            return count.write(value);
        }

        @Override
        public String allowed() {
            return count.allowed();
        }
    }

    /** A size in bytes, such as {@code 64mb}, within inclusive bounds. */
    record Size(long least, long greatest) implements Scalar {
        @Override
        public Optional<Object> read(String text) {
            OptionalLong size = ByteSize.parse(text);
            return size.isPresent() && size.getAsLong() >= least && size.getAsLong() <= greatest
                    ? Optional.of(size.getAsLong())
                    : Optional.empty();
        }

        @Override
        public String write(Object value) {
            return ByteSize.format((Long) value);
        }

        @Override
        public String allowed() {
            return "a size from " + ByteSize.format(least) + " to " + ByteSize.format(greatest);
        }
    }

    /** An enum constant, written in lower case. */
    record Choice(List<?> constants) implements Scalar {
        @Override
        public Optional<Object> read(String text) {
            for (Object constant : constants) {
                if (write(constant).equals(text)) {
                    return Optional.of(constant);
                }
            }
            return Optional.empty();
        }

        @Override
        public String write(Object value) {
            return value.toString().toLowerCase(Locale.ROOT);
        }

        @Override
        public String allowed() {
            return String.join(", ", words());
        }

        @Override
        public List<String> words() {
            return constants.stream().map(this::write).toList();
        }
    }

    /** Text that matches a pattern, which {@code form} describes. */
    record Text(Pattern pattern, String form) implements Scalar {
        /** The empty text as YAML writes it. Without the quotes, the setting would have no value. */
        private static final String EMPTY = "''";

        @Override
        public Optional<Object> read(String text) {
            String value = text.equals(EMPTY) ? "" : text;
            return pattern.matcher(value).matches() ? Optional.of(value) : Optional.empty();
        }

        @Override
        public String write(Object value) {
            return value.equals("") ? EMPTY : value.toString();
        }

        @Override
        public String allowed() {
            return form;
        }
    }

    record FilePath() implements Scalar {
        @Override
        public Optional<Object> read(String text) {
            try {
                return text.isBlank() ? Optional.empty() : Optional.of(FilePaths.of(text));
            } catch (InvalidPathException e) {
                return Optional.empty();
            }
        }

        @Override
        public String allowed() {
            return "a path";
        }
    }

    /**
     * A type that accepts either the keyword {@code auto} or a value of another type.
     *
     * @param inner the type of explicit values
     * @param empty the empty Optional, OptionalInt or OptionalLong that represents {@code auto}
     * @param wrap puts an explicit value into that kind of optional
     * @param unwrap extracts the value from a non-empty optional
     */
    record Auto(Scalar inner, Object empty, Function<Object, Object> wrap, Function<Object, Object> unwrap)
            implements Scalar {
        private static final String WORD = "auto";

        static Auto text(Text inner) {
            return new Auto(inner, Optional.empty(), Optional::of, value -> ((Optional<?>) value).orElseThrow());
        }

        static Auto number(WholeNumber inner) {
            return new Auto(
                    inner,
                    OptionalInt.empty(),
                    value -> OptionalInt.of((Integer) value),
                    value -> ((OptionalInt) value).getAsInt());
        }

        static Auto size(Size inner) {
            return new Auto(
                    inner,
                    OptionalLong.empty(),
                    value -> OptionalLong.of((Long) value),
                    value -> ((OptionalLong) value).getAsLong());
        }

        @Override
        public Optional<Object> read(String text) {
            return text.equals(WORD) ? Optional.of(empty) : inner.read(text).map(wrap);
        }

        @Override
        public String write(Object value) {
            return value.equals(empty) ? WORD : inner.write(unwrap.apply(value));
        }

        @Override
        public String allowed() {
            return WORD + ", or " + inner.allowed();
        }

        @Override
        public List<String> words() {
            return List.of(WORD);
        }
    }
}
