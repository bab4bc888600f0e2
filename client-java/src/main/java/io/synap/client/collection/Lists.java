package io.synap.client.collection;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Call;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Lists. An index counts from 0, and a negative one from the end. Thread-safe, immutable. */
public final class Lists<V> {
    private static final Command LPUSH = Command.inSession("list.lpush");
    private static final Command RPUSH = Command.inSession("list.rpush");
    private static final Command LPOP = Command.inSession("list.lpop");
    private static final Command RPOP = Command.inSession("list.rpop");
    private static final Command BLPOP = Command.inSession("list.blpop");
    private static final Command BMOVE = Command.inSession("list.bmove");
    private static final Command RANGE = Command.repeatable("list.range");
    private static final Command TRIM = Command.inSession("list.trim");
    private static final Command REM = Command.inSession("list.rem");
    private static final Command LEN = Command.repeatable("list.len");

    private final CollectionCommandSender<V> commandSender;

    public Lists(Caller caller, Codec<V> codec) {
        commandSender = new CollectionCommandSender<>(caller, codec);
    }

    /** Adds each item at the start, and returns the length. */
    public CompletionStage<Long> addFirst(String key, Collection<? extends V> items) {
        return commandSender.call(
                LPUSH,
                CollectionCommandSender.keyArguments(key).bytesList("values", commandSender.encodeAll(items)),
                result -> result.get("length").integer());
    }

    /** Adds each item at the end, and returns the length. */
    public CompletionStage<Long> addLast(String key, Collection<? extends V> items) {
        return commandSender.call(
                RPUSH,
                CollectionCommandSender.keyArguments(key).bytesList("values", commandSender.encodeAll(items)),
                result -> result.get("length").integer());
    }

    /** Removes and returns at most this many items. */
    public CompletionStage<List<V>> removeFirst(String key, int count) {
        return remove(LPOP, key, count, LPUSH);
    }

    /** Removes and returns at most this many items. */
    public CompletionStage<List<V>> removeLast(String key, int count) {
        return remove(RPOP, key, count, RPUSH);
    }

    private CompletionStage<List<V>> remove(Command pop, String key, int count, Command push) {
        return commandSender.pop(
                pop,
                CollectionCommandSender.keyArguments(key).integer("count", count),
                Duration.ZERO,
                result -> commandSender.decodeAll(result.get("values")),
                restoreWith(push, key));
    }

    private Call.Undo<Value> restoreWith(Command push, String key) {
        return lateResult -> {
            List<byte[]> items = new ArrayList<>(CollectionCommandSender.poppedItems(lateResult));
            Collections.reverse(items);
            return commandSender.restore(push, key, "values", items);
        };
    }

    /**
     * Removes and returns the first item. Waits for one if the list is empty. Cancelling the stage ends the wait; an item
     * that arrives nevertheless is added at the start again.
     */
    public CompletionStage<Optional<V>> takeFirst(String key, Duration wait) {
        return commandSender.pop(
                BLPOP,
                Arguments.none().texts("keys", List.of(key)).integer("wait_ms", wait.toMillis()),
                wait,
                result -> commandSender.decodeIfAny(result.get("value")),
                restoreWith(LPUSH, key));
    }

    /**
     * Atomically moves the first item to the end of another list, and returns it. Waits for an item if the source is
     * empty.
     */
    public CompletionStage<Optional<V>> move(String source, String destination, Duration wait) {
        return commandSender.callWithWait(
                BMOVE,
                Arguments.none().text("source", source).text("destination", destination),
                wait,
                result -> commandSender.decodeIfAny(result.get("value")));
    }

    /** The items from one index to another, inclusive. */
    public CompletionStage<List<V>> range(String key, long start, long stop) {
        return commandSender.call(
                RANGE,
                CollectionCommandSender.keyArguments(key)
                        .integer("start", start)
                        .integer("stop", stop),
                result -> commandSender.decodeAll(result.get("values")));
    }

    /** Keeps only the items from one index to another, inclusive. */
    public CompletionStage<Boolean> trim(String key, long start, long stop) {
        return commandSender.call(
                TRIM,
                CollectionCommandSender.keyArguments(key)
                        .integer("start", start)
                        .integer("stop", stop),
                result -> result.get("success").flag());
    }

    /** Removes each item that is equal to this one, and returns how many. */
    public CompletionStage<Long> remove(String key, V item) {
        return commandSender.call(
                REM,
                CollectionCommandSender.keyArguments(key).bytes("value", commandSender.encode(item)),
                result -> result.get("removed").integer());
    }

    public CompletionStage<Long> size(String key) {
        return commandSender.call(
                LEN,
                CollectionCommandSender.keyArguments(key),
                result -> result.get("length").integer());
    }
}
