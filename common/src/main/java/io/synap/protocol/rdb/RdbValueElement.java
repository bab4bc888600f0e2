package io.synap.protocol.rdb;

import java.util.List;

/**
 * One item of an RDB value. A string is one item, and a collection has one item per element. A stream has its events,
 * then its {@link Counters}, then each {@link Group} followed by its consumers and their pending entries. Times are
 * epoch milliseconds.
 */
@SuppressWarnings("ArrayRecordComponent") // Values of many megabytes must not be copied, and items are not compared.
public sealed interface RdbValueElement {

    /** An item's rough overhead beside its names and values. */
    int OVERHEAD_BYTES = 32;

    /** The id of an event: two unsigned numbers. */
    record StreamId(long millis, long number) implements Comparable<StreamId> {

        public static final StreamId ZERO = new StreamId(0, 0);

        @Override
        public int compareTo(StreamId other) {
            int order = Long.compareUnsigned(millis, other.millis);
            return order != 0 ? order : Long.compareUnsigned(number, other.number);
        }

        @Override
        public String toString() {
            return Long.toUnsignedString(millis) + "-" + Long.toUnsignedString(number);
        }
    }

    /** A string value. */
    record Text(byte[] value) implements RdbValueElement {}

    /** A list element. */
    record Element(byte[] value) implements RdbValueElement {}

    /** A set member. */
    record Member(byte[] name) implements RdbValueElement {}

    /** A sorted set member with its score. */
    record Scored(byte[] name, double score) implements RdbValueElement {}

    /**
     * A hash field.
     *
     * @param deadline the field's expiry time; 0 for none
     */
    record Field(byte[] name, byte[] value, long deadline) implements RdbValueElement {}

    /**
     * A stream entry.
     *
     * @param fields alternating names and values
     */
    record Event(StreamId id, List<byte[]> fields) implements RdbValueElement {}

    /**
     * The metadata of a stream.
     *
     * @param last the last generated id
     * @param added the number of events ever added
     * @param removed the greatest id that XDEL has removed
     */
    record Counters(StreamId last, long added, StreamId removed) implements RdbValueElement {}

    /**
     * A consumer group.
     *
     * @param last the last delivered id
     * @param read the number of events that the group has read; -1 if unknown
     */
    record Group(byte[] name, StreamId last, long read) implements RdbValueElement {}

    /** A consumer of a group. */
    record Reader(byte[] group, byte[] name, long seenAt) implements RdbValueElement {}

    /** An entry in the pending entries list of a consumer. */
    record Pending(byte[] group, byte[] reader, StreamId id, long deliveredAt, long deliveries)
            implements RdbValueElement {}

    /**
     * Marks the value as unusable. Further items of the value may follow and must be ignored. The next value can still
     * be read.
     */
    record Unsupported(String reason) implements RdbValueElement {}

    /** The approximate size. */
    default long bytes() {
        return OVERHEAD_BYTES
                + switch (this) {
                    case Text text -> text.value.length;
                    case Element element -> element.value.length;
                    case Member member -> member.name.length;
                    case Scored scored -> scored.name.length;
                    case Field field -> (long) field.name.length + field.value.length;
                    case Event event ->
                        event.fields.stream()
                                .mapToLong(nameOrValue -> nameOrValue.length + OVERHEAD_BYTES / 2)
                                .sum();
                    case Group group -> group.name.length;
                    case Reader reader -> (long) reader.group.length + reader.name.length;
                    case Pending pending -> (long) pending.group.length + pending.reader.length;
                    case Counters _, Unsupported _ -> 0;
                };
    }
}
