package io.synap.cli.redis;

import io.synap.cli.resp.CliRespConnection;
import io.synap.protocol.rdb.RdbValueElement;
import io.synap.protocol.rdb.RdbValueElement.StreamId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Copies an imported stream, and adds the pending entries whose events were deleted. XCLAIM needs an event, and XADD
 * only appends, so the copy gets a placeholder event for each of them, which is deleted after the claim. Confined to
 * one run.
 */
final class StreamPlaceholderCopy implements Consumer<RdbValueElement> {
    private static final List<byte[]> PLACEHOLDER_FIELDS = List.of(new byte[] {'-'}, new byte[0]);
    private static final int IDS_PER_DELETE = 1000;

    private final SortedMap<StreamId, List<RdbValueElement.Pending>> withoutEvents;
    private final SortedMap<StreamId, List<RdbValueElement.Pending>> withoutPlaceholders;
    private final LargeKeyImporter copy;
    private final long chunkBytesMax;
    private final List<RdbValueElement> chunk = new ArrayList<>();
    private long chunkBytes;
    private String skipReason = "";
    private @Nullable StreamId firstEvent;
    private RdbValueElement.@Nullable Counters counters;

    StreamPlaceholderCopy(
            SortedMap<StreamId, List<RdbValueElement.Pending>> withoutEvents,
            LargeKeyImporter copy,
            long chunkBytesMax) {
        this.withoutEvents = withoutEvents;
        this.withoutPlaceholders = new TreeMap<>(withoutEvents);
        this.copy = copy;
        this.chunkBytesMax = chunkBytesMax;
    }

    /** Takes the elements of the imported stream in order. */
    @Override
    public void accept(RdbValueElement item) {
        switch (item) {
            case RdbValueElement.Event event -> {
                firstEvent = firstEvent == null ? event.id() : firstEvent;
                addPlaceholders(withoutPlaceholders.headMap(event.id()));
                add(event);
            }
            case RdbValueElement.Counters part -> {
                counters = part;
                addPlaceholders(withoutPlaceholders);
                add(new RdbValueElement.Counters(part.last(), part.added() + withoutEvents.size(), part.removed()));
            }
            case RdbValueElement.Unsupported(String reason) -> skipReason = reason;
            default -> add(item);
        }
    }

    private void addPlaceholders(SortedMap<StreamId, ?> ids) {
        ids.keySet().forEach(id -> add(new RdbValueElement.Event(id, PLACEHOLDER_FIELDS)));
        ids.clear();
    }

    private void add(RdbValueElement item) {
        chunk.add(item);
        chunkBytes += item.bytes();
        if (chunkBytes > chunkBytesMax) {
            flush();
        }
    }

    private void flush() {
        skipReason = skipReason.isEmpty() ? copy.writeChunk(chunk) : skipReason;
        chunk.clear();
        chunkBytes = 0;
    }

    /** Claims and deletes the placeholders. Returns the reason for skipping the key, or an empty string. */
    String finish(CliRespConnection connection, byte[] copyKey) {
        withoutEvents.values().forEach(entries -> entries.forEach(this::add));
        flush();
        if (!skipReason.isEmpty()) {
            return skipReason;
        }
        // Placeholders before the first event are trimmed, because XDEL would raise the greatest deleted id.
        if (firstEvent == null) {
            var _ = connection.call("XTRIM", copyKey, "MAXLEN", 0);
        } else {
            var _ = connection.call("XTRIM", copyKey, "MINID", firstEvent);
            withoutEvents.tailMap(firstEvent).keySet().stream()
                    .gather(Gatherers.windowFixed(IDS_PER_DELETE))
                    .forEach(ids -> {
                        List<Object> command = new ArrayList<>(List.of("XDEL", copyKey));
                        command.addAll(ids);
                        var _ = connection.call(command.toArray());
                    });
        }
        RdbValueElement.Counters original = Objects.requireNonNull(counters);
        var _ = connection.call("XSETID", copyKey, original.last(), "ENTRIESADDED", original.added());
        return "";
    }
}
