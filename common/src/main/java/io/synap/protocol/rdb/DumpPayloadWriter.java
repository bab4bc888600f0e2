package io.synap.protocol.rdb;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the DUMP payload of one value, which must have at least one item. Redis 7.0 and all later servers can read it.
 * The exception is a hash with field TTLs, which is written in the Valkey 9 format. Confined to its owner.
 */
public final class DumpPayloadWriter {

    private final RdbOutput out = new RdbOutput();
    private final boolean hasFieldDeadlines;
    private final boolean prefersValkey;
    private @Nullable RdbStreamWriter stream;
    private RdbOutput.@Nullable Counter itemCount;

    /** @param hasFieldDeadlines whether the value is a hash in which at least one field expires */
    public DumpPayloadWriter(boolean hasFieldDeadlines) {
        this(hasFieldDeadlines, /* prefersValkey= */ false);
    }

    /** @param prefersValkey see {@link RdbStreamWriter} */
    DumpPayloadWriter(boolean hasFieldDeadlines, boolean prefersValkey) {
        this.hasFieldDeadlines = hasFieldDeadlines;
        this.prefersValkey = prefersValkey;
    }

    public static byte[] of(List<RdbValueElement> items) {
        DumpPayloadWriter writer = new DumpPayloadWriter(items.stream()
                .anyMatch(item -> item instanceof RdbValueElement.Field field && field.deadline() != 0));
        items.forEach(writer::add);
        return writer.finish();
    }

    public void add(RdbValueElement item) {
        switch (item) {
            case RdbValueElement.Text text -> {
                out.write(RdbTypes.STRING);
                out.writeStringOrInteger(text.value());
            }
            case RdbValueElement.Element element -> beginItem(RdbTypes.LIST, element.value());
            case RdbValueElement.Member member -> beginItem(RdbTypes.SET, member.name());
            case RdbValueElement.Scored scored -> {
                beginItem(RdbTypes.SORTED_SET, scored.name());
                out.writeLittleEndian(Double.doubleToRawLongBits(scored.score()), 8);
            }
            case RdbValueElement.Field field -> {
                beginItem(hasFieldDeadlines ? RdbTypes.VALKEY_HASH : RdbTypes.HASH, field.name());
                out.writeString(field.value());
                // Only Valkey's format stores an expiry time per field (-1 for none). A plain hash writes zero bytes
                // here.
                out.writeLittleEndian(field.deadline() == 0 ? -1 : field.deadline(), hasFieldDeadlines ? 8 : 0);
            }
            case RdbValueElement.Event event -> stream().add(event);
            case RdbValueElement.Counters counters -> stream().add(counters);
            case RdbValueElement.Group group -> stream().add(group);
            case RdbValueElement.Reader reader -> stream().add(reader);
            case RdbValueElement.Pending pending -> stream().add(pending);
            case RdbValueElement.Unsupported unsupported -> throw new IllegalArgumentException(unsupported.reason());
        }
    }

    /** Counts a collection item and writes its first string. Writes the collection's header before the first item. */
    private void beginItem(int type, byte[] firstString) {
        if (itemCount == null) {
            out.write(type);
            itemCount = out.reserveCounter();
        }
        itemCount.value++;
        out.writeString(firstString);
    }

    private RdbStreamWriter stream() {
        if (stream == null) {
            stream = new RdbStreamWriter(out, prefersValkey);
        }
        return stream;
    }

    /** Returns the approximate payload size so far, in bytes. */
    public int size() {
        return out.size();
    }

    RdbOutput output() {
        return out;
    }

    boolean hasValkeyOnlyStream() {
        return stream != null && stream.needsValkey();
    }

    void endValue() {
        if (stream != null) {
            stream.endGroup();
        }
    }

    public byte[] finish() {
        endValue();
        return out.finishPayload(hasFieldDeadlines ? RdbDumpPayload.VALKEY_VERSION : RdbDumpPayload.VERSION);
    }
}
