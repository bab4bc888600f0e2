package io.synap.protocol.rdb;

import io.synap.protocol.rdb.RdbValueElement.StreamId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads one stream. Confined to its owner.
 *
 * <p>Events are stored in nodes: an id, and a listpack. The listpack starts with the numbers of present and removed events,
 * the number and the names of the usual fields, and 0. Each event has flags, its id minus that of the node, either the values
 * of the usual fields or a number of names and values, and the number of these entries.
 */
final class RdbStreamReader {

    static final int REMOVED = 1;
    static final int HAS_USUAL_FIELDS = 2;

    private static final int ID_BYTES = 16;

    /** An id, the time of the delivery, and the number of deliveries. */
    private static final int PENDING_LONGS = 4;

    private static final byte[] NO_READER = {};

    private final RdbInput in;
    private final RdbValueReader value;
    private final Consumer<RdbValueElement> items;
    private final int type;
    private StreamId previous = StreamId.ZERO;

    /** The pending events of the present group, in the order of their ids. Their readers come later. */
    private long[] pending = new long[PENDING_LONGS];

    private int pendingCount;
    private final BitSet assigned = new BitSet();

    /** Whether a part was too large, so that the rest cannot be checked. */
    private boolean isPartial;

    private long events;

    RdbStreamReader(RdbInput in, RdbValueReader value, Consumer<RdbValueElement> items, int type) {
        this.in = in;
        this.value = value;
        this.items = items;
        this.type = type;
    }

    void read() {
        for (long left = in.count(); left > 0; left--) {
            ByteBuffer base = ByteBuffer.wrap(in.string());
            check(base.remaining() == ID_BYTES);
            byte[] node = in.stringUnlessLarge();
            if (node == null) {
                tooLarge();
            } else {
                node(
                        new StreamId(base.getLong(), base.getLong()),
                        new RdbPackedReader(RdbPackedReader.Format.LISTPACK, node));
            }
        }
        counters();
        for (long left = in.count(); left > 0; left--) {
            group();
        }
        if (type >= RdbTypes.STREAM_4) {
            skipProducers();
        }
    }

    private void tooLarge() {
        isPartial = true;
        value.tooLarge();
    }

    private void node(StreamId base, RdbPackedReader at) {
        long count = at.nextInteger() + at.nextInteger();
        List<byte[]> usual = new ArrayList<>();
        if (!hasRoom(at, at.nextInteger(), usual)) {
            return;
        }
        check(at.nextInteger() == 0);
        for (; count > 0; count--) {
            long flags = at.nextInteger();
            StreamId id = new StreamId(base.millis() + at.nextInteger(), base.number() + at.nextInteger());
            List<byte[]> fields = new ArrayList<>();
            if ((flags & HAS_USUAL_FIELDS) != 0) {
                for (byte[] name : usual) {
                    fields.add(name);
                    fields.add(at.next());
                }
            } else if (!hasRoom(at, 2 * at.nextInteger(), fields)) {
                return;
            }
            var _ = at.nextInteger();
            if ((flags & REMOVED) == 0) {
                check(id.compareTo(previous) > 0 && !fields.isEmpty());
                previous = id;
                events++;
                items.accept(new RdbValueElement.Event(id, fields));
            }
        }
        check(!at.hasNext());
    }

    /** Reads some entries, unless there are too many. A small entry takes much more memory here than in a listpack. */
    private boolean hasRoom(RdbPackedReader at, long count, List<byte[]> entries) {
        if (count > in.stringBytesMax() / (2 * RdbValueElement.OVERHEAD_BYTES)) {
            tooLarge();
            return false;
        }
        for (long i = 0; i < count; i++) {
            entries.add(at.next());
        }
        return true;
    }

    private void counters() {
        long length = in.number();
        StreamId last = id();
        StreamId removed = StreamId.ZERO;
        long added = length;
        if (type >= RdbTypes.STREAM_2) {
            // The first id follows from the events.
            var _ = id();
            removed = id();
            added = in.number();
        }
        check((isPartial || length == events) && last.compareTo(previous) >= 0);
        items.accept(new RdbValueElement.Counters(
                last, Math.max(added, length), removed.compareTo(last) > 0 ? last : removed));
    }

    private void group() {
        byte[] group = value.string();
        items.accept(
                new RdbValueElement.Group(group, id(), type >= RdbTypes.STREAM_2 ? Math.max(-1, in.number()) : -1));
        readPending();
        for (long readers = in.count(); readers > 0; readers--) {
            byte[] reader = value.string();
            items.accept(new RdbValueElement.Reader(group, reader, in.littleEndian(8)));
            in.skip(type >= RdbTypes.STREAM_3 ? 8 : 0);
            assign(group, reader, in.count());
        }
        long released = type >= RdbTypes.STREAM_5 ? in.count() : 0;
        if (released > 0) {
            items.accept(new RdbValueElement.Reader(group, NO_READER, 0));
            assign(group, NO_READER, released);
        }
        check(isPartial || assigned.cardinality() == pendingCount);
    }

    private void readPending() {
        long count = in.count();
        if (count > in.stringBytesMax() / (PENDING_LONGS * Long.BYTES)) {
            tooLarge();
        }
        pendingCount = 0;
        assigned.clear();
        for (long i = 0; i < count; i++) {
            int at = pendingCount * PENDING_LONGS;
            if (at == pending.length) {
                pending = Arrays.copyOf(pending, (int) Math.min(2L * at, (count + 1) * PENDING_LONGS));
            }
            pending[at] = in.bigEndian(8);
            pending[at + 1] = in.bigEndian(8);
            pending[at + 2] = in.littleEndian(8);
            pending[at + 3] = in.number();
            pendingCount += isPartial ? 0 : 1;
        }
    }

    private void assign(byte[] group, byte[] reader, long count) {
        for (long i = 0; i < count; i++) {
            StreamId id = new StreamId(in.bigEndian(8), in.bigEndian(8));
            if (!isPartial) {
                int index = indexOf(id);
                check(!assigned.get(index));
                assigned.set(index);
                int at = index * PENDING_LONGS;
                items.accept(new RdbValueElement.Pending(group, reader, id, pending[at + 2], pending[at + 3]));
            }
        }
    }

    private int indexOf(StreamId id) {
        int low = 0;
        int high = pendingCount;
        while (true) {
            check(low < high);
            int middle = (low + high) >>> 1;
            int order =
                    id.compareTo(new StreamId(pending[middle * PENDING_LONGS], pending[middle * PENDING_LONGS + 1]));
            if (order == 0) {
                return middle;
            }
            low = order > 0 ? middle + 1 : low;
            high = order < 0 ? middle : high;
        }
    }

    /** Two settings, the producers with the ids that they have sent, and two counters. */
    private void skipProducers() {
        var _ = id();
        for (long producers = in.count(); producers > 0; producers--) {
            var _ = in.string();
            for (long sent = in.count(); sent > 0; sent--) {
                var _ = in.string();
                var _ = id();
            }
        }
        var _ = id();
    }

    private StreamId id() {
        return new StreamId(in.number(), in.number());
    }

    private static void check(boolean isValid) {
        if (!isValid) {
            throw RdbException.damaged("the parts of a stream contradict each other");
        }
    }
}
