package io.synap.client.collection;

import io.synap.client.codec.Codec;
import io.synap.client.codec.Decoding;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Sends the commands of collections, and encodes and decodes their items. Thread-safe, immutable. */
record CollectionCommandSender<V>(Caller caller, Codec<V> codec) {
    /** The size limit of one request that pushes popped items back. */
    private static final int RESTORE_BYTES_MAX = 1 << 20;

    /**
     * The size added per item when splitting a restore into requests. It covers the framing, and is large enough that
     * fewer than 1,000 items fit into {@link #RESTORE_BYTES_MAX}.
     */
    private static final int ITEM_OVERHEAD_BYTES = 1100;

    static Arguments keyArguments(String key) {
        return Arguments.none().text("key", Objects.requireNonNull(key, "key"));
    }

    <T> CompletionStage<T> call(Command command, Arguments arguments, Function<Value, T> reader) {
        return caller.call(command, arguments, payload -> reader.apply(payload.tree()));
    }

    <T> CompletionStage<T> callWithWait(
            Command command, Arguments arguments, Duration wait, Function<Value, T> reader) {
        return caller.call(
                command, arguments.integer("wait_ms", wait.toMillis()), wait, payload -> reader.apply(payload.tree()));
    }

    /** Sends a command that pops items. If the caller has stopped waiting, {@code undo} restores them. */
    <T> CompletionStage<T> pop(
            Command command, Arguments arguments, Duration wait, Function<Value, T> reader, Call.Undo<Value> undo) {
        return caller.takeItems(command, arguments, wait, payload -> decodePopped(payload.tree(), reader), undo);
    }

    /**
     * Decodes the reply of a pop. If that fails, the exception carries the raw items, because the server has already
     * removed them.
     */
    private static <T> T decodePopped(Value result, Function<Value, T> reader) {
        try {
            return reader.apply(result);
        } catch (SynapClientException e) {
            throw e.withTaken(poppedItems(result));
        }
    }

    /**
     * Returns the raw items of a pop reply. Depending on the command, they are in "values", in "members" (possibly with
     * scores), or in a single "value".
     */
    static List<byte[]> poppedItems(Value result) {
        Value itemList = result.get(result.get("values").isNull() ? "members" : "values");
        List<Value> items = itemList.isNull() ? List.of(result.get("value")) : itemList.elements();
        return items.stream()
                .filter(item -> !item.isNull())
                .map(item -> (item instanceof Value.Structure ? item.get("member") : item).bytes())
                .toList();
    }

    /**
     * Restores popped items in order. They are split into several requests, because a reply can exceed the request size
     * limit.
     *
     * @param add the command that adds the items back
     * @param field the request field that carries the items
     */
    CompletionStage<Void> restore(Command add, String key, String field, List<byte[]> items) {
        Function<List<byte[]>, CompletableFuture<Value>> send = part ->
                caller.call(add, keyArguments(key).bytesList(field, part)).toCompletableFuture();
        List<CompletableFuture<Value>> sent = new ArrayList<>();
        int from = 0;
        long bytes = 0;
        for (int i = 0; i < items.size(); i++) {
            long size = (long) items.get(i).length + ITEM_OVERHEAD_BYTES;
            if (i > from && bytes + size > RESTORE_BYTES_MAX) {
                sent.add(send.apply(items.subList(from, i)));
                from = i;
                bytes = 0;
            }
            bytes += size;
        }
        if (!items.isEmpty()) {
            sent.add(send.apply(items.subList(from, items.size())));
        }
        return CompletableFuture.allOf(sent.toArray(CompletableFuture[]::new));
    }

    byte[] encode(V item) {
        return codec.encode(Objects.requireNonNull(item, "item"));
    }

    List<byte[]> encodeAll(Collection<? extends V> items) {
        return items.stream().map(this::encode).toList();
    }

    V decode(Value item) {
        return Decoding.decode(codec, item.bytes(), () -> "an item");
    }

    Optional<V> decodeIfAny(Value item) {
        return item.isNull() ? Optional.empty() : Optional.of(decode(item));
    }

    List<V> decodeAll(Value items) {
        return items.elements().stream().map(this::decode).toList();
    }

    Map<String, V> decodeFields(Value object) {
        Map<String, V> fields = new LinkedHashMap<>();
        object.members().forEach((name, value) -> decodeIfAny(value).ifPresent(item -> fields.put(name, item)));
        return fields;
    }

    List<Arguments> encodeFields(Map<String, ? extends V> fields) {
        return fields.entrySet().stream()
                .map(each -> Arguments.none().text("field", each.getKey()).bytes("value", encode(each.getValue())))
                .toList();
    }

    List<Scored<V>> decodeScoredMembers(Value members) {
        return members.elements().stream()
                .map(each -> new Scored<>(decode(each.get("member")), parseScore(each.get("score"))))
                .toList();
    }

    /** Parses a score. Infinite scores are encoded as strings. */
    static double parseScore(Value score) {
        return score instanceof Value.Text
                ? Double.parseDouble(score.text().replace("inf", "Infinity"))
                : score.fraction();
    }

    static OptionalDouble scoreIfAny(Value score) {
        return score.isNull() ? OptionalDouble.empty() : OptionalDouble.of(parseScore(score));
    }

    static String formatScore(double score) {
        return Double.toString(score).replace("Infinity", "inf");
    }
}
