package io.synap.cli.redis;

import io.synap.cli.resp.CliRespConnection;
import io.synap.client.wire.Value;
import io.synap.protocol.rdb.RdbValueElement;
import io.synap.protocol.rdb.RdbValueElement.StreamId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Reads a Synap key that is too large for DUMP in pages (LRANGE, ZRANGE, SSCAN, HSCAN, XRANGE), and emits its elements
 * for an RDB export. Confined to one run.
 */
final class PagedKeyReader {

    private static final long PAGE_BYTES = 2 << 20;
    private static final int PAGE_ITEMS_MAX = 1000;

    /** The estimated heap cost of a pending entry. All pending entries of a consumer group are held in memory. */
    private static final int PENDING_BYTES = 512;

    private final CliRespConnection synap;
    private final byte[] name;
    private final Consumer<RdbValueElement> items;
    private int pageSize = 1;
    private long pageBytes;

    PagedKeyReader(CliRespConnection synap, byte[] name, Consumer<RdbValueElement> items) {
        this.synap = synap;
        this.name = name;
        this.items = items;
    }

    void read(String type) {
        switch (type) {
            case "string" -> {
                Value text = synap.call("GET", name);
                if (!text.isNull()) {
                    emit(new RdbValueElement.Text(bytes(text)));
                }
            }
            case "list" -> readRanges(false);
            case "zset" -> readRanges(true);
            case "set" -> scan("SSCAN", page -> page.forEach(each -> emit(new RdbValueElement.Member(bytes(each)))));
            case "hash" -> scan("HSCAN", this::emitHashFields);
            case "stream" -> readStream();
            default -> {
                // The key is gone.
            }
        }
    }

    private void emit(RdbValueElement item) {
        pageBytes += item.bytes();
        items.accept(item);
    }

    /**
     * Returns the item count of the next page. It scales the previous count so that a page has about
     * {@link #PAGE_BYTES}, but at most doubles it.
     */
    private int nextPageSize() {
        pageSize =
                Math.clamp(pageSize * PAGE_BYTES / Math.max(1, pageBytes), 1, Math.min(2 * pageSize, PAGE_ITEMS_MAX));
        pageBytes = 0;
        return pageSize;
    }

    private void readRanges(boolean hasScores) {
        int step = hasScores ? 2 : 1;
        List<Value> page;
        long from = 0;
        do {
            long to = from + nextPageSize() - 1;
            page = (hasScores
                            ? synap.call("ZRANGE", name, from, to, "WITHSCORES")
                            : synap.call("LRANGE", name, from, to))
                    .elements();
            for (int i = 0; i < page.size(); i += step) {
                emit(
                        hasScores
                                ? new RdbValueElement.Scored(
                                        bytes(page.get(i)),
                                        Double.parseDouble(
                                                page.get(i + 1).text().replace("inf", "Infinity")))
                                : new RdbValueElement.Element(bytes(page.get(i))));
            }
            from = to + 1;
        } while (!page.isEmpty());
    }

    private void scan(String command, Consumer<List<Value>> pages) {
        String cursor = "0";
        do {
            List<Value> reply =
                    synap.call(command, name, cursor, "COUNT", nextPageSize()).elements();
            cursor = reply.get(0).text();
            if (!reply.get(1).elements().isEmpty()) {
                pages.accept(reply.get(1).elements());
            }
        } while (!cursor.equals("0"));
    }

    private void emitHashFields(List<Value> page) {
        List<Object> command = new ArrayList<>(List.of("HPEXPIRETIME", name, "FIELDS", page.size() / 2));
        for (int i = 0; i < page.size(); i += 2) {
            command.add(page.get(i).text());
        }
        List<Value> deadlines = synap.call(command.toArray()).elements();
        for (int i = 0; i < page.size(); i += 2) {
            // -1 means no TTL, and -2 means that the field has expired.
            long deadline = deadlines.get(i / 2).integer();
            if (deadline != -2) {
                emit(new RdbValueElement.Field(bytes(page.get(i)), bytes(page.get(i + 1)), Math.max(0, deadline)));
            }
        }
    }

    /**
     * Reads a stream. Consumer groups are read before the last ID, so that no group is ahead of the exported events.
     * Later events are omitted.
     */
    private void readStream() {
        List<Value> groups = synap.call("XINFO", "GROUPS", name).elements();
        Map<String, Value> info = toMap(synap.call("XINFO", "STREAM", name));
        Value lastId = field(info, "last-generated-id");
        // In a stream range, "-" is the lowest ID and "(" makes the start exclusive. The loop ends after the last ID.
        for (String from = "-"; !from.equals("(" + lastId.text()); ) {
            List<Value> page = synap.call("XRANGE", name, from, lastId.text(), "COUNT", nextPageSize())
                    .elements();
            for (Value event : page) {
                List<Value> fields = event.elements().get(1).elements();
                emit(new RdbValueElement.Event(
                        id(event.elements().get(0)),
                        fields.stream().map(PagedKeyReader::bytes).toList()));
            }
            from = "(" + (page.isEmpty() ? lastId : page.getLast().elements().get(0)).text();
        }
        emit(new RdbValueElement.Counters(
                id(lastId), field(info, "entries-added").integer(), id(field(info, "max-deleted-entry-id"))));
        groups.forEach(group -> readConsumerGroup(toMap(group), lastId.text()));
    }

    private void readConsumerGroup(Map<String, Value> info, String lastId) {
        byte[] group = bytes(field(info, "name"));
        long pendingMax = Runtime.getRuntime().maxMemory() / PENDING_BYTES;
        if (field(info, "pending").integer() > pendingMax) {
            items.accept(new RdbValueElement.Unsupported("a group has more than " + pendingMax + " pending entries"));
        }
        Value entriesRead = field(info, "entries-read");
        Value delivered = field(info, "last-delivered-id");
        emit(new RdbValueElement.Group(group, id(delivered), entriesRead.isNull() ? -1 : entriesRead.integer()));
        Map<String, List<RdbValueElement>> byConsumer = new LinkedHashMap<>();
        for (Value each : synap.call("XINFO", "CONSUMERS", name, group).elements()) {
            Map<String, Value> consumer = toMap(each);
            Value consumerName = field(consumer, "name");
            RdbValueElement first =
                    new RdbValueElement.Reader(group, bytes(consumerName), idleToTimestamp(field(consumer, "idle")));
            byConsumer.put(consumerName.text(), new ArrayList<>(List.of(first)));
        }
        for (String from = "-"; !from.equals("(" + lastId); ) {
            List<Value> page = synap.call("XPENDING", name, group, from, lastId, PAGE_ITEMS_MAX)
                    .elements();
            for (Value each : page) {
                List<Value> entry = each.elements();
                Value holder = entry.get(1).isNull() ? new Value.Text("") : entry.get(1);
                byte[] consumerName = bytes(holder);
                byConsumer
                        .computeIfAbsent(
                                holder.text(),
                                _ -> new ArrayList<>(List.of(new RdbValueElement.Reader(group, consumerName, 0))))
                        .add(new RdbValueElement.Pending(
                                group,
                                consumerName,
                                id(entry.get(0)),
                                idleToTimestamp(entry.get(2)),
                                entry.get(3).integer()));
            }
            from = "("
                    + (page.isEmpty()
                            ? lastId
                            : page.getLast().elements().get(0).text());
        }
        byConsumer.values().forEach(all -> all.forEach(items));
    }

    private static long idleToTimestamp(Value millis) {
        return System.currentTimeMillis() - millis.integer();
    }

    private static Map<String, Value> toMap(Value flat) {
        Map<String, Value> pairs = new HashMap<>();
        for (int i = 0; i < flat.elements().size(); i += 2) {
            pairs.put(flat.elements().get(i).text(), flat.elements().get(i + 1));
        }
        return pairs;
    }

    private static Value field(Map<String, Value> pairs, String field) {
        return pairs.getOrDefault(field, Value.nothing());
    }

    private static StreamId id(Value id) {
        String[] parts = id.text().split("-", -1);
        return new StreamId(Long.parseUnsignedLong(parts[0]), Long.parseUnsignedLong(parts[1]));
    }

    private static byte[] bytes(Value text) {
        return LiveRedisImportSource.bytes(text);
    }
}
