package io.synap.protocol.rdb;

import java.util.List;

/**
 * A part of a value. A string is one item, and a collection has one for each of its elements. A stream has its events, then
 * its {@link Counters}, then each {@link Group} followed by its readers and their pending events. Times are milliseconds since
 * 1970.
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

    record Text(byte[] value) implements RdbValueElement {}

    /** Of a list. */
    record Element(byte[] value) implements RdbValueElement {}

    /** Of a set. */
    record Member(byte[] name) implements RdbValueElement {}

    /** Of a sorted set. */
    record Scored(byte[] name, double score) implements RdbValueElement {}

    /** @param deadline 0 for none */
    record Field(byte[] name, byte[] value, long deadline) implements RdbValueElement {}

    /** @param fields name, value, name, value and so on */
    record Event(StreamId id, List<byte[]> fields) implements RdbValueElement {}

    /** @param removed the greatest id that XDEL has removed */
    record Counters(StreamId last, long added, StreamId removed) implements RdbValueElement {}

    /** @param read the number of events that it has read; -1 if that is not known */
    record Group(byte[] name, StreamId last, long read) implements RdbValueElement {}

    /** A consumer of a group. */
    record Reader(byte[] group, byte[] name, long seenAt) implements RdbValueElement {}

    record Pending(byte[] group, byte[] reader, StreamId id, long deliveredAt, long deliveries)
            implements RdbValueElement {}

    /** The value cannot be used. Further items of it can follow, and mean nothing. The next value can be read. */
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
                                .mapToLong(each -> each.length + OVERHEAD_BYTES / 2)
                                .sum();
                    case Group group -> group.name.length;
                    case Reader reader -> (long) reader.group.length + reader.name.length;
                    case Pending pending -> (long) pending.group.length + pending.reader.length;
                    case Counters _, Unsupported _ -> 0;
                };
    }
}
