package io.synap.protocol.rdb;

import io.synap.protocol.rdb.RdbValueElement.StreamId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes one stream as Redis 7.0 does; {@link RdbStreamReader} describes the format. Confined to its owner. */
final class RdbStreamWriter {

    /** The default limits of Redis for a node. */
    private static final int NODE_EVENTS_MAX = 100;

    private static final int NODE_BYTES = 4096;

    private record Holder(RdbValueElement.Reader reader, List<RdbValueElement.Pending> pending) {}

    private final RdbOutput out;
    private final RdbOutput.Counter nodes;
    private final List<RdbValueElement.Event> node = new ArrayList<>();
    private long nodeBytes;
    private long events;
    private StreamId first = StreamId.ZERO;
    private RdbOutput.@Nullable Counter groups;
    private boolean isInGroup;
    private final List<Holder> holders = new ArrayList<>();

    private final RdbOutput entries = new RdbOutput();
    private int entryCount;
    private final boolean prefersValkey;
    private boolean needsValkey;

    /** @param prefersValkey whose encoding an entry gets if Redis and Valkey 9 disagree */
    RdbStreamWriter(RdbOutput out, boolean prefersValkey) {
        this.out = out;
        this.prefersValkey = prefersValkey;
        out.write(RdbTypes.STREAM_2);
        nodes = out.counter();
    }

    void add(RdbValueElement.Event event) {
        first = events++ == 0 ? event.id() : first;
        node.add(event);
        nodeBytes += event.bytes();
        if (node.size() == NODE_EVENTS_MAX || nodeBytes > NODE_BYTES) {
            endNode();
        }
    }

    void add(RdbValueElement.Counters counters) {
        endNode();
        out.number(events);
        id(counters.last());
        id(first);
        id(counters.removed());
        out.number(counters.added());
        groups = out.counter();
    }

    void add(RdbValueElement.Group group) {
        endGroup();
        isInGroup = true;
        Objects.requireNonNull(groups).value++;
        out.string(group.name());
        id(group.last());
        out.number(group.read());
    }

    void add(RdbValueElement.Reader reader) {
        holders.add(new Holder(reader, new ArrayList<>()));
    }

    void add(RdbValueElement.Pending pending) {
        holders.getLast().pending.add(pending);
    }

    boolean needsValkey() {
        return needsValkey;
    }

    void endGroup() {
        if (!isInGroup) {
            return;
        }
        List<RdbValueElement.Pending> all = holders.stream()
                .flatMap(holder -> holder.pending.stream())
                .sorted(Comparator.comparing(RdbValueElement.Pending::id))
                .toList();
        out.number(all.size());
        for (RdbValueElement.Pending pending : all) {
            rawId(pending.id());
            out.littleEndian(pending.deliveredAt(), 8);
            out.number(pending.deliveries());
        }
        out.number(holders.size());
        for (Holder holder : holders) {
            out.string(holder.reader.name());
            out.littleEndian(holder.reader.seenAt(), 8);
            out.number(holder.pending.size());
            holder.pending.forEach(pending -> rawId(pending.id()));
        }
        holders.clear();
    }

    private void endNode() {
        if (node.isEmpty()) {
            return;
        }
        StreamId base = node.getFirst().id();
        List<byte[]> usual = node.getFirst().fields();
        entry(node.size());
        entry(0);
        entry(usual.size() / 2);
        for (int i = 0; i < usual.size(); i += 2) {
            entry(usual.get(i));
        }
        entry(0);
        node.forEach(event -> entries(event, base, usual));

        nodes.value++;
        out.number(2 * Long.BYTES);
        rawId(base);
        int size = Integer.BYTES + Short.BYTES + entries.size() + 1;
        out.number(size);
        out.littleEndian(size, 4);
        out.littleEndian(Math.min(entryCount, 0xffff), 2);
        out.writeBytes(entries.toByteArray());
        out.write(RdbPackedReader.END);
        entries.reset();
        entryCount = 0;
        node.clear();
        nodeBytes = 0;
    }

    private void entries(RdbValueElement.Event event, StreamId base, List<byte[]> usual) {
        List<byte[]> fields = event.fields();
        boolean isUsual = fields.size() == usual.size();
        for (int i = 0; isUsual && i < fields.size(); i += 2) {
            isUsual = Arrays.equals(fields.get(i), usual.get(i));
        }
        int before = entryCount;
        entry(isUsual ? RdbStreamReader.HAS_USUAL_FIELDS : 0);
        entry(event.id().millis() - base.millis());
        entry(event.id().number() - base.number());
        if (!isUsual) {
            entry(fields.size() / 2);
        }
        for (int i = isUsual ? 1 : 0; i < fields.size(); i += isUsual ? 2 : 1) {
            entry(fields.get(i));
        }
        entry(entryCount - before);
    }

    private void entry(long number) {
        int start = entries.size();
        if (number >>> 7 == 0) {
            entries.write((int) number);
        } else {
            boolean isShort = number == (short) number;
            entries.write(isShort ? 0xf1 : 0xf4);
            entries.littleEndian(number, isShort ? 2 : 8);
        }
        endEntry(start);
    }

    private void entry(byte[] string) {
        int start = entries.size();
        if (string.length < 64) {
            entries.write(0x80 | string.length);
        } else {
            entries.write(0xf0);
            entries.littleEndian(string.length, 4);
        }
        entries.writeBytes(string);
        endEntry(start);
    }

    /** The size is read from right to left, so every byte but the first has the bit for "more". */
    private void endEntry(int start) {
        int size = entries.size() - start;
        // Redis 7.0 expects one byte more for the greatest size of two, three and four bytes.
        int ofRedis = RdbPackedReader.sizeBytes(size == 127 ? size : size + 1);
        int bytes = prefersValkey ? RdbPackedReader.sizeBytes(size) : ofRedis;
        needsValkey |= bytes != ofRedis;
        for (int i = 0; i < bytes; i++) {
            entries.write((size >>> (7 * (bytes - 1 - i)) & 0x7f) | (i == 0 ? 0 : 0x80));
        }
        entryCount++;
    }

    private void id(StreamId id) {
        out.number(id.millis());
        out.number(id.number());
    }

    private void rawId(StreamId id) {
        out.bigEndian(id.millis(), 8);
        out.bigEndian(id.number(), 8);
    }
}
