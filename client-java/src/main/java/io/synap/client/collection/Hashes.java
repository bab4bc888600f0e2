package io.synap.client.collection;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Hashes: keys that hold fields with values. Thread-safe, immutable. */
public final class Hashes<V> {
    private static final Command SET = Command.inSession("hash.set");
    private static final Command SETNX = Command.inSession("hash.setnx");
    private static final Command MSET = Command.inSession("hash.mset");
    private static final Command GET = Command.repeatable("hash.get");
    private static final Command MGET = Command.repeatable("hash.mget");
    private static final Command GETALL = Command.repeatable("hash.getall");
    private static final Command DEL = Command.inSession("hash.del");
    private static final Command INCRBY = Command.inSession("hash.incrby");
    private static final Command PEXPIRE = Command.inSession("hash.pexpire");
    private static final Command LEN = Command.repeatable("hash.len");

    private final CollectionCommandSender<V> commandSender;

    public Hashes(Caller caller, Codec<V> codec) {
        commandSender = new CollectionCommandSender<>(caller, codec);
    }

    /** Returns whether the field was created. */
    public CompletionStage<Boolean> put(String key, String field, V value) {
        return commandSender.call(
                SET,
                CollectionCommandSender.keyArguments(key)
                        .text("field", field)
                        .bytes("value", commandSender.encode(value)),
                result -> result.get("created").flag());
    }

    /** Returns whether the field was created. */
    public CompletionStage<Boolean> putIfAbsent(String key, String field, V value) {
        return commandSender.call(
                SETNX,
                CollectionCommandSender.keyArguments(key)
                        .text("field", field)
                        .bytes("value", commandSender.encode(value)),
                result -> result.get("created").flag());
    }

    /** Sets all fields atomically, and returns how many were created. */
    public CompletionStage<Long> putAll(String key, Map<String, ? extends V> fields) {
        return commandSender.call(
                MSET,
                CollectionCommandSender.keyArguments(key).objects("fields", commandSender.encodeFields(fields)),
                result -> result.get("added").integer());
    }

    public CompletionStage<Optional<V>> get(String key, String field) {
        return commandSender.call(
                GET,
                CollectionCommandSender.keyArguments(key).text("field", field),
                result -> commandSender.decodeIfAny(result.get("value")));
    }

    /** Returns the values of the requested fields that exist. */
    public CompletionStage<Map<String, V>> get(String key, Collection<String> fields) {
        return commandSender.call(
                MGET,
                CollectionCommandSender.keyArguments(key).texts("fields", fields),
                result -> commandSender.decodeFields(result.get("values")));
    }

    /** All fields whose names are text; empty if the key does not exist. */
    public CompletionStage<Map<String, V>> getAll(String key) {
        return commandSender.call(
                GETALL,
                CollectionCommandSender.keyArguments(key),
                result -> commandSender.decodeFields(result.get("fields")));
    }

    /** Returns how many of the fields existed. */
    public CompletionStage<Long> remove(String key, Collection<String> fields) {
        return commandSender.call(
                DEL,
                CollectionCommandSender.keyArguments(key).texts("fields", fields),
                result -> result.get("deleted").integer());
    }

    /** Adds to a field that holds an integer, and returns the sum. */
    public CompletionStage<Long> increment(String key, String field, long amount) {
        return commandSender.call(
                INCRBY,
                CollectionCommandSender.keyArguments(key).text("field", field).integer("increment", amount),
                result -> result.get("value").integer());
    }

    /** Sets the TTL of a field. Returns whether the field exists. */
    public CompletionStage<Boolean> expire(String key, String field, Duration ttl) {
        return commandSender.call(
                PEXPIRE,
                CollectionCommandSender.keyArguments(key)
                        .texts("fields", List.of(field))
                        .integer("ttl_ms", ttl.toMillis()),
                result -> result.get("results").elements().get(0).integer() > 0);
    }

    public CompletionStage<Long> size(String key) {
        return commandSender.call(
                LEN,
                CollectionCommandSender.keyArguments(key),
                result -> result.get("length").integer());
    }
}
