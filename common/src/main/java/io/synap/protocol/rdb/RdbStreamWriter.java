package io.synap.protocol.rdb;

import io.synap.protocol.rdb.RdbValueElement.StreamId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes one stream in the RDB format of Redis 7.0; {@link RdbStreamReader} describes it. Elements must be added in
 * this order: the events, the stream's counters, then each consumer group, followed by each of its consumers (a Reader
 * element) with that consumer's pending entries. Confined to its owner.
 */
final class RdbStreamWriter {
    private static final int LISTPACK_INT16 = 0xf1;
    private static final int LISTPACK_INT64 = 0xf4;
    private static final int LISTPACK_STRING_6BIT = 0x80;
    private static final int LISTPACK_STRING_32BIT = 0xf0;

    /** The default limits of Redis for a node. */
    private static final int NODE_EVENTS_MAX = 100;

    private static final int NODE_BYTES = 4096;

    private record ConsumerState(RdbValueElement.Reader reader, List<RdbValueElement.Pending> pending) {}

    private final RdbOutput out;

    /** A placeholder in the output for the number of nodes, which is patched in later. */
    private final RdbOutput.Counter nodeCount;

    private final List<RdbValueElement.Event> nodeEvents = new ArrayList<>();
    private long nodeBytes;
    private long eventCount;
    private StreamId firstId = StreamId.ZERO;
    private RdbOutput.@Nullable Counter groupCount;
    private boolean isInGroup;
    private final List<ConsumerState> consumers = new ArrayList<>();

    private final RdbOutput listpack = new RdbOutput();
    private int entryCount;
    private final boolean prefersValkey;
    private boolean needsValkey;

    /** @param prefersValkey whether to use Valkey 9's encoding of a listpack entry where it differs from Redis' */
    RdbStreamWriter(RdbOutput out, boolean prefersValkey) {
        this.out = out;
        this.prefersValkey = prefersValkey;
        out.write(RdbTypes.STREAM_2);
        nodeCount = out.reserveCounter();
    }

    void add(RdbValueElement.Event event) {
        firstId = eventCount++ == 0 ? event.id() : firstId;
        nodeEvents.add(event);
        nodeBytes += event.bytes();
        if (nodeEvents.size() == NODE_EVENTS_MAX || nodeBytes > NODE_BYTES) {
            endNode();
        }
    }

    void add(RdbValueElement.Counters counters) {
        endNode();
        out.writeNumber(eventCount);
        writeId(counters.last());
        writeId(firstId);
        writeId(counters.removed());
        out.writeNumber(counters.added());
        groupCount = out.reserveCounter();
    }

    void add(RdbValueElement.Group group) {
        endGroup();
        isInGroup = true;
        Objects.requireNonNull(groupCount).value++;
        out.writeString(group.name());
        writeId(group.last());
        out.writeNumber(group.read());
    }

    void add(RdbValueElement.Reader reader) {
        consumers.add(new ConsumerState(reader, new ArrayList<>()));
    }

    void add(RdbValueElement.Pending pending) {
        consumers.getLast().pending.add(pending);
    }

    boolean needsValkey() {
        return needsValkey;
    }

    void endGroup() {
        if (!isInGroup) {
            return;
        }
        List<RdbValueElement.Pending> allPending = consumers.stream()
                .flatMap(consumer -> consumer.pending.stream())
                .sorted(Comparator.comparing(RdbValueElement.Pending::id))
                .toList();
        out.writeNumber(allPending.size());
        for (RdbValueElement.Pending pending : allPending) {
            writeRawId(pending.id());
            out.writeLittleEndian(pending.deliveredAt(), 8);
            out.writeNumber(pending.deliveries());
        }
        out.writeNumber(consumers.size());
        for (ConsumerState consumer : consumers) {
            out.writeString(consumer.reader.name());
            out.writeLittleEndian(consumer.reader.seenAt(), 8);
            out.writeNumber(consumer.pending.size());
            consumer.pending.forEach(pending -> writeRawId(pending.id()));
        }
        consumers.clear();
    }

    private void endNode() {
        if (nodeEvents.isEmpty()) {
            return;
        }
        StreamId base = nodeEvents.getFirst().id();
        List<byte[]> masterFields = nodeEvents.getFirst().fields();
        // The master entry: the live count, the deleted count, the field count, the field names and a terminating 0.
        writeEntry(nodeEvents.size());
        writeEntry(0);
        writeEntry(masterFields.size() / 2);
        for (int i = 0; i < masterFields.size(); i += 2) {
            writeEntry(masterFields.get(i));
        }
        writeEntry(0);
        nodeEvents.forEach(event -> writeEvent(event, base, masterFields));

        nodeCount.value++;
        out.writeNumber(2 * Long.BYTES);
        writeRawId(base);
        // A listpack has a u32 size, a u16 entry count (0xffff for unknown), the entries and an end byte.
        int size = Integer.BYTES + Short.BYTES + listpack.size() + 1;
        out.writeNumber(size);
        out.writeLittleEndian(size, 4);
        out.writeLittleEndian(Math.min(entryCount, 0xffff), 2);
        out.writeBytes(listpack.toByteArray());
        out.write(RdbPackedReader.END);
        listpack.reset();
        entryCount = 0;
        nodeEvents.clear();
        nodeBytes = 0;
    }

    private void writeEvent(RdbValueElement.Event event, StreamId base, List<byte[]> masterFields) {
        List<byte[]> fields = event.fields();
        boolean hasSameFields = fields.size() == masterFields.size();
        for (int i = 0; hasSameFields && i < fields.size(); i += 2) {
            hasSameFields = Arrays.equals(fields.get(i), masterFields.get(i));
        }
        int before = entryCount;
        writeEntry(hasSameFields ? RdbStreamReader.FLAG_SAME_FIELDS : 0);
        writeEntry(event.id().millis() - base.millis());
        writeEntry(event.id().number() - base.number());
        if (!hasSameFields) {
            writeEntry(fields.size() / 2);
        }
        // Names and values alternate. If the names equal the master entry's, write only the values.
        for (int i = hasSameFields ? 1 : 0; i < fields.size(); i += hasSameFields ? 2 : 1) {
            writeEntry(fields.get(i));
        }
        writeEntry(entryCount - before);
    }

    private void writeEntry(long number) {
        int start = listpack.size();
        if (number >>> 7 == 0) {
            listpack.write((int) number);
        } else {
            boolean isShort = number == (short) number;
            listpack.write(isShort ? LISTPACK_INT16 : LISTPACK_INT64);
            listpack.writeLittleEndian(number, isShort ? 2 : 8);
        }
        endEntry(start);
    }

    private void writeEntry(byte[] string) {
        int start = listpack.size();
        if (string.length < 64) {
            listpack.write(LISTPACK_STRING_6BIT | string.length);
        } else {
            listpack.write(LISTPACK_STRING_32BIT);
            listpack.writeLittleEndian(string.length, 4);
        }
        listpack.writeBytes(string);
        endEntry(start);
    }

    /**
     * Writes the entry's "backlen" field. It is read from right to left, so every byte but the first has the
     * continuation bit.
     */
    private void endEntry(int start) {
        int size = listpack.size() - start;
        // Redis 7.0 expects an extra byte for the largest sizes that fit in two, three and four bytes.
        int redisBytes = RdbPackedReader.backlenBytes(size == 127 ? size : size + 1);
        int bytes = prefersValkey ? RdbPackedReader.backlenBytes(size) : redisBytes;
        needsValkey |= bytes != redisBytes;
        for (int i = 0; i < bytes; i++) {
            listpack.write((size >>> (7 * (bytes - 1 - i)) & 0x7f) | (i == 0 ? 0 : 0x80));
        }
        entryCount++;
    }

    private void writeId(StreamId id) {
        out.writeNumber(id.millis());
        out.writeNumber(id.number());
    }

    private void writeRawId(StreamId id) {
        out.writeBigEndian(id.millis(), 8);
        out.writeBigEndian(id.number(), 8);
    }
}
