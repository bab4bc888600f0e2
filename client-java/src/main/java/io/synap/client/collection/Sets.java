package io.synap.client.collection;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Sets. Members are equal if their bytes are. Thread-safe, immutable. */
public final class Sets<V> {
    private static final Command ADD = Command.inSession("set.add");
    private static final Command REM = Command.inSession("set.rem");
    private static final Command ISMEMBER = Command.repeatable("set.ismember");
    private static final Command MEMBERS = Command.repeatable("set.members");
    private static final Command POP = Command.inSession("set.pop");
    private static final Command INTER = Command.repeatable("set.inter");
    private static final Command UNION = Command.repeatable("set.union");
    private static final Command DIFF = Command.repeatable("set.diff");
    private static final Command CARD = Command.repeatable("set.card");

    private final CollectionCommandSender<V> commandSender;

    public Sets(Caller caller, Codec<V> codec) {
        commandSender = new CollectionCommandSender<>(caller, codec);
    }

    /** Returns how many were added. */
    public CompletionStage<Long> add(String key, Collection<? extends V> members) {
        return commandSender.call(
                ADD,
                CollectionCommandSender.keyArguments(key).bytesList("members", commandSender.encodeAll(members)),
                result -> result.get("added").integer());
    }

    /** Returns how many were removed. */
    public CompletionStage<Long> remove(String key, Collection<? extends V> members) {
        return commandSender.call(
                REM,
                CollectionCommandSender.keyArguments(key).bytesList("members", commandSender.encodeAll(members)),
                result -> result.get("removed").integer());
    }

    public CompletionStage<Boolean> contains(String key, V member) {
        return commandSender.call(
                ISMEMBER,
                CollectionCommandSender.keyArguments(key).bytes("member", commandSender.encode(member)),
                result -> result.get("is_member").flag());
    }

    /** Returns all members, in no particular order. */
    public CompletionStage<List<V>> members(String key) {
        return commandSender.call(
                MEMBERS,
                CollectionCommandSender.keyArguments(key),
                result -> commandSender.decodeAll(result.get("members")));
    }

    /** Removes and returns at most this many random members. */
    public CompletionStage<List<V>> pop(String key, int count) {
        return commandSender.pop(
                POP,
                CollectionCommandSender.keyArguments(key).integer("count", count),
                Duration.ZERO,
                result -> commandSender.decodeAll(result.get("members")),
                lateResult ->
                        commandSender.restore(ADD, key, "members", CollectionCommandSender.poppedItems(lateResult)));
    }

    public CompletionStage<List<V>> intersection(Collection<String> keys) {
        return commandSender.call(
                INTER, Arguments.none().texts("keys", keys), result -> commandSender.decodeAll(result.get("members")));
    }

    public CompletionStage<List<V>> union(Collection<String> keys) {
        return commandSender.call(
                UNION, Arguments.none().texts("keys", keys), result -> commandSender.decodeAll(result.get("members")));
    }

    /** The members of the first set that are in none of the others. */
    public CompletionStage<List<V>> difference(List<String> keys) {
        return commandSender.call(
                DIFF, Arguments.none().texts("keys", keys), result -> commandSender.decodeAll(result.get("members")));
    }

    public CompletionStage<Long> size(String key) {
        return commandSender.call(
                CARD,
                CollectionCommandSender.keyArguments(key),
                result -> result.get("size").integer());
    }
}
