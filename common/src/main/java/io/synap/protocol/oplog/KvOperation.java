package io.synap.protocol.oplog;

/**
 * The decoded form of an operation on keys and string values. Immutable.
 *
 * <p>An operation is a logged change, not a command: many commands map to {@link Set}, for example, and reads have no
 * operation. Each operation affects one key, except {@link Flush}. Hashes, lists, sets and sorted sets are changed by a
 * {@link CollectionOperation}.
 *
 * <p>Operations are deterministic. Deadlines are absolute times, and a {@link Condition} is evaluated under the shard's
 * lock, so replay gives the same result. A key's version is a sequence number of its shard. A rejected operation is
 * never logged.
 *
 * <p>The engine executes the {@link EncodedOperation} form. These records serve tools, feeds and tests, and
 * {@link OperationCodec} converts between the two.
 */
public sealed interface KvOperation extends Operation {
    /** The condition for a write. */
    sealed interface Condition {
        record Always() implements Condition {}

        record IfAbsent() implements Condition {}

        record IfPresent() implements Condition {}

        /** The key's version must be this one; 0 means that the key is absent. */
        record IfVersion(long version) implements Condition {}
    }

    /** The TTL handling when a key's value is set. */
    sealed interface Expiry {
        /** The key has no deadline afterwards. */
        record None() implements Expiry {}

        record Keep() implements Expiry {}

        /** Milliseconds since 1970. */
        record At(long deadlineMillis) implements Expiry {}
    }

    /** When a new deadline is accepted. */
    enum ExpireRule {
        ALWAYS,
        IF_NONE,
        IF_ANY,
        IF_LATER,
        IF_EARLIER
    }

    record Set(Bytes key, Bytes value, Expiry expiry, Condition condition, boolean returnOld) implements KvOperation {}

    record Delete(Bytes key, Condition condition, boolean evicted, boolean returnOld) implements KvOperation {}

    /** Gives a key a deadline, milliseconds since 1970. */
    record Expire(Bytes key, long deadlineMillis, ExpireRule rule) implements KvOperation {}

    /** Removes a key's deadline. */
    record Persist(Bytes key) implements KvOperation {}

    record Increment(Bytes key, long delta) implements KvOperation {}

    /** Adds a decimal number given as text. */
    record IncrementFloat(Bytes key, Bytes delta) implements KvOperation {}

    record Append(Bytes key, Bytes value) implements KvOperation {}

    /**
     * Takes tokens from a GCRA rate limiter, if enough are left. A limiter is a key whose value is the time at which it
     * is full again; it is empty when that time is {@code capacityNanos} from now. Taking advances the time by
     * {@code costNanos}.
     */
    record AcquireTokens(Bytes key, long costNanos, long capacityNanos) implements KvOperation {}

    record SetRange(Bytes key, long offset, Bytes value) implements KvOperation {}

    /** Removes every key of one database in the shard. */
    record Flush() implements KvOperation {}
}
