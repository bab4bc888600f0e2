package io.synap.protocol.rdb;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the payload of DUMP for one value, which has at least one item. Confined to its owner. Redis 7.0 and all later
 * servers read it, except a hash with deadlines of fields: that has the format of Valkey 9.
 */
public final class DumpPayloadWriter {

    private final RdbOutput out = new RdbOutput();
    private final boolean hasFieldDeadlines;
    private final boolean prefersValkey;
    private @Nullable RdbStreamWriter stream;
    private RdbOutput.@Nullable Counter counter;

    /** @param hasFieldDeadlines whether it is a hash in which a field has a deadline */
    public DumpPayloadWriter(boolean hasFieldDeadlines) {
        this(hasFieldDeadlines, false);
    }

    /** @param prefersValkey see {@link RdbStreamWriter} */
    DumpPayloadWriter(boolean hasFieldDeadlines, boolean prefersValkey) {
        this.hasFieldDeadlines = hasFieldDeadlines;
        this.prefersValkey = prefersValkey;
    }

    public static byte[] of(List<RdbValueElement> items) {
        DumpPayloadWriter writer = new DumpPayloadWriter(items.stream()
                .anyMatch(item -> item instanceof RdbValueElement.Field at && at.deadline() != 0));
        items.forEach(writer::add);
        return writer.finish();
    }

    public void add(RdbValueElement item) {
        switch (item) {
            case RdbValueElement.Text text -> {
                out.write(RdbTypes.STRING);
                out.stringOrInteger(text.value());
            }
            case RdbValueElement.Element element -> next(RdbTypes.LIST, element.value());
            case RdbValueElement.Member member -> next(RdbTypes.SET, member.name());
            case RdbValueElement.Scored scored -> {
                next(RdbTypes.SORTED_SET, scored.name());
                out.littleEndian(Double.doubleToRawLongBits(scored.score()), 8);
            }
            case RdbValueElement.Field field -> {
                next(hasFieldDeadlines ? RdbTypes.HASH_OF_VALKEY : RdbTypes.HASH, field.name());
                out.string(field.value());
                out.littleEndian(field.deadline() == 0 ? -1 : field.deadline(), hasFieldDeadlines ? 8 : 0);
            }
            case RdbValueElement.Event event -> stream().add(event);
            case RdbValueElement.Counters counters -> stream().add(counters);
            case RdbValueElement.Group group -> stream().add(group);
            case RdbValueElement.Reader reader -> stream().add(reader);
            case RdbValueElement.Pending pending -> stream().add(pending);
            case RdbValueElement.Unsupported unsupported -> throw new IllegalArgumentException(unsupported.reason());
        }
    }

    private void next(int type, byte[] first) {
        if (counter == null) {
            out.write(type);
            counter = out.counter();
        }
        counter.value++;
        out.string(first);
    }

    private RdbStreamWriter stream() {
        if (stream == null) {
            stream = new RdbStreamWriter(out, prefersValkey);
        }
        return stream;
    }

    /** About the size of the payload so far. */
    public int size() {
        return out.size();
    }

    RdbOutput output() {
        return out;
    }

    boolean hasStreamOfValkey() {
        return stream != null && stream.needsValkey();
    }

    void endValue() {
        if (stream != null) {
            stream.endGroup();
        }
    }

    public byte[] finish() {
        endValue();
        return out.sealed(hasFieldDeadlines ? RdbDumpPayload.VERSION_OF_VALKEY : RdbDumpPayload.VERSION);
    }
}
