package io.synap.client.transaction;

import io.synap.client.codec.Codec;
import io.synap.client.wire.Arguments;
import java.math.BigDecimal;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * A condition of a {@link Transaction}. It sees the writes of earlier steps. Immutable.
 *
 * {@snippet :
 * Transaction transaction = client.transaction();
 * transaction.require(Condition.key("seat:7").isAbsent());
 * transaction.require(Condition.field("account:ada", "balance").isAtLeast(30));
 * }
 */
public final class Condition {
    private final Arguments arguments;

    private Condition(Arguments arguments) {
        this.arguments = arguments;
    }

    /** Starts a condition on a key. */
    public static Subject key(String key) {
        return new Subject(Arguments.none().text("key", Objects.requireNonNull(key, "key")));
    }

    /** Starts a condition on a field of a hash. */
    public static Subject field(String key, String field) {
        return new Subject(key(key).arguments.text("field", Objects.requireNonNull(field, "field")));
    }

    /** An exclusive group has committed exactly this offset; empty means that it has committed none. */
    public static Condition committedOffset(String group, int partition, OptionalLong offset) {
        return new Condition(Arguments.none()
                .text("group_id", Objects.requireNonNull(group, "group"))
                .integer("partition_id", partition)
                .integerOrNull("committed_offset", offset));
    }

    Arguments arguments() {
        return arguments;
    }

    /** The key or the field that a condition is about. As a number, a missing one counts as 0. Immutable. */
    public static final class Subject {
        private final Arguments arguments;

        private Subject(Arguments arguments) {
            this.arguments = arguments;
        }

        public Condition isAbsent() {
            return new Condition(arguments.copy().flag("absent", true));
        }

        public Condition isPresent() {
            return new Condition(arguments.copy().flag("absent", false));
        }

        public Condition isEqualTo(String value) {
            return isEqualTo(value, Codec.text());
        }

        /** The stored bytes are those that the codec gives for the value. */
        public <V> Condition isEqualTo(V value, Codec<V> codec) {
            return new Condition(
                    arguments.copy().bytes("equals", codec.encode(Objects.requireNonNull(value, "value"))));
        }

        public Condition isAtLeast(long bound) {
            return isAtLeast(BigDecimal.valueOf(bound));
        }

        public Condition isAtLeast(BigDecimal bound) {
            return new Condition(arguments.copy().text("at_least", bound.toPlainString()));
        }

        public Condition isAtMost(long bound) {
            return isAtMost(BigDecimal.valueOf(bound));
        }

        public Condition isAtMost(BigDecimal bound) {
            return new Condition(arguments.copy().text("at_most", bound.toPlainString()));
        }
    }
}
