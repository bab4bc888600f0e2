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

    static final long PENDING_MAX = Runtime.getRuntime().maxMemory() / PENDING_BYTES;

    private final CliRespConnection synap;
    private final byte[] key;
    private final Consumer<RdbValueElement> sink;
    private int pageSize = 1;

    /** The bytes emitted since the last call of {@link #nextPageSize}, which resets it. */
    private long pageBytes;

    PagedKeyReader(CliRespConnection synap, byte[] key, Consumer<RdbValueElement> sink) {
        this.synap = synap;
        this.key = key;
        this.sink = sink;
    }

    void read(String type) {
        switch (type) {
            case "string" -> {
                Value text = synap.call("GET", key);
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
        sink.accept(item);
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
        int valuesPerElement = hasScores ? 2 : 1;
        List<Value> page;
        long from = 0;
        do {
            long to = from + nextPageSize() - 1;
            page = (hasScores ? synap.call("ZRANGE", key, from, to, "WITHSCORES") : synap.call("LRANGE", key, from, to))
                    .elements();
            for (int i = 0; i < page.size(); i += valuesPerElement) {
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
                    synap.call(command, key, cursor, "COUNT", nextPageSize()).elements();
            cursor = reply.get(0).text();
            if (!reply.get(1).elements().isEmpty()) {
                pages.accept(reply.get(1).elements());
            }
        } while (!cursor.equals("0"));
    }

    private void emitHashFields(List<Value> page) {
        List<Object> command = new ArrayList<>(List.of("HPEXPIRETIME", key, "FIELDS", page.size() / 2));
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
        List<Value> groups = synap.call("XINFO", "GROUPS", key).elements();
        Map<String, Value> info = toMap(synap.call("XINFO", "STREAM", key));
        Value lastId = field(info, "last-generated-id");
        // In a stream range, "-" is the lowest ID and "(" makes the start exclusive. The loop ends after the last ID.
        for (String from = "-"; !from.equals("(" + lastId.text()); ) {
            List<Value> page = synap.call("XRANGE", key, from, lastId.text(), "COUNT", nextPageSize())
                    .elements();
            for (Value event : page) {
                List<Value> fields = event.elements().get(1).elements();
                emit(new RdbValueElement.Event(
                        parseStreamId(event.elements().get(0)),
                        fields.stream().map(PagedKeyReader::bytes).toList()));
            }
            from = "(" + (page.isEmpty() ? lastId : page.getLast().elements().get(0)).text();
        }
        emit(new RdbValueElement.Counters(
                parseStreamId(lastId),
                field(info, "entries-added").integer(),
                parseStreamId(field(info, "max-deleted-entry-id"))));
        groups.forEach(group -> readConsumerGroup(toMap(group), lastId.text()));
    }

    /** Emits a consumer group, and then each consumer (a {@code Reader} element) followed by its pending entries. */
    private void readConsumerGroup(Map<String, Value> info, String lastId) {
        byte[] group = bytes(field(info, "name"));
        if (field(info, "pending").integer() > PENDING_MAX) {
            // The exporter throws on an Unsupported element, which aborts this key.
            sink.accept(new RdbValueElement.Unsupported("a group has more than " + PENDING_MAX + " pending entries"));
        }
        Value entriesRead = field(info, "entries-read");
        Value delivered = field(info, "last-delivered-id");
        emit(new RdbValueElement.Group(
                group, parseStreamId(delivered), entriesRead.isNull() ? -1 : entriesRead.integer()));
        Map<String, List<RdbValueElement>> byConsumer = new LinkedHashMap<>();
        for (Value each : synap.call("XINFO", "CONSUMERS", key, group).elements()) {
            Map<String, Value> consumer = toMap(each);
            Value consumerName = field(consumer, "name");
            RdbValueElement consumerElement =
                    new RdbValueElement.Reader(group, bytes(consumerName), idleToTimestamp(field(consumer, "idle")));
            byConsumer.put(consumerName.text(), new ArrayList<>(List.of(consumerElement)));
        }
        for (String from = "-"; !from.equals("(" + lastId); ) {
            List<Value> page = synap.call("XPENDING", key, group, from, lastId, PAGE_ITEMS_MAX)
                    .elements();
            for (Value each : page) {
                // An XPENDING entry is [ID, consumer, idle milliseconds, delivery count].
                List<Value> entry = each.elements();
                Value owner = entry.get(1).isNull() ? new Value.Text("") : entry.get(1);
                byte[] consumerName = bytes(owner);
                byConsumer
                        .computeIfAbsent(
                                owner.text(),
                                _ -> new ArrayList<>(List.of(new RdbValueElement.Reader(group, consumerName, 0))))
                        .add(new RdbValueElement.Pending(
                                group,
                                consumerName,
                                parseStreamId(entry.get(0)),
                                idleToTimestamp(entry.get(2)),
                                entry.get(3).integer()));
            }
            from = "("
                    + (page.isEmpty()
                            ? lastId
                            : page.getLast().elements().get(0).text());
        }
        byConsumer.values().forEach(all -> all.forEach(sink));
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

    private static StreamId parseStreamId(Value id) {
        String[] parts = id.text().split("-", -1);
        return new StreamId(Long.parseUnsignedLong(parts[0]), Long.parseUnsignedLong(parts[1]));
    }

    private static byte[] bytes(Value text) {
        return LiveRedisImportSource.bytes(text);
    }
}
