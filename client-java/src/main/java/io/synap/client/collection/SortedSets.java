package io.synap.client.collection;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Sorted sets. A rank counts from 0 at the lowest score, and a negative one from the highest. Ranges are inclusive. Thread-safe, immutable. */
public final class SortedSets<V> {
    /**
     * After a reconnect, "inSession" commands are resent and deduplicated by the server; "repeatable" commands are
     * simply resent.
     */
    private static final Command ZADD = Command.inSession("sortedset.zadd");

    private static final Command ZINCRBY = Command.inSession("sortedset.zincrby");
    private static final Command ZREM = Command.inSession("sortedset.zrem");
    private static final Command ZREMRANGEBYSCORE = Command.inSession("sortedset.zremrangebyscore");
    private static final Command ZSCORE = Command.repeatable("sortedset.zscore");
    private static final Command ZRANK = Command.repeatable("sortedset.zrank");
    private static final Command ZRANGE = Command.repeatable("sortedset.zrange");
    private static final Command ZREVRANGE = Command.repeatable("sortedset.zrevrange");
    private static final Command ZRANGEBYSCORE = Command.repeatable("sortedset.zrangebyscore");
    private static final Command ZPOPMIN = Command.inSession("sortedset.zpopmin");
    private static final Command ZPOPMAX = Command.inSession("sortedset.zpopmax");
    private static final Command ZCARD = Command.repeatable("sortedset.zcard");

    private final CollectionCommandSender<V> commandSender;

    public SortedSets(Caller caller, Codec<V> codec) {
        commandSender = new CollectionCommandSender<>(caller, codec);
    }

    /** Adds a member or changes its score. Returns whether it was added. */
    public CompletionStage<Boolean> put(String key, V member, double score) {
        return add(key, commandSender.encode(member), score, /* ifAbsent= */ false);
    }

    private CompletionStage<Boolean> add(String key, byte[] member, double score, boolean ifAbsent) {
        return commandSender.call(
                ZADD,
                CollectionCommandSender.keyArguments(key)
                        .flag("nx", ifAbsent)
                        .bytes("member", member)
                        .text("score", CollectionCommandSender.formatScore(score)),
                result -> result.get("added").integer() > 0);
    }

    /** Increments a member's score, and returns the resulting score. */
    public CompletionStage<Double> increment(String key, V member, double amount) {
        return commandSender.call(
                ZINCRBY,
                CollectionCommandSender.keyArguments(key)
                        .bytes("member", commandSender.encode(member))
                        .text("increment", CollectionCommandSender.formatScore(amount)),
                result -> CollectionCommandSender.parseScore(result.get("score")));
    }

    /** Returns how many were removed. */
    public CompletionStage<Long> remove(String key, Collection<? extends V> members) {
        return commandSender.call(
                ZREM,
                CollectionCommandSender.keyArguments(key).bytesList("members", commandSender.encodeAll(members)),
                result -> result.get("removed").integer());
    }

    /** Returns how many were removed. */
    public CompletionStage<Long> removeByScore(String key, double min, double max) {
        return commandSender.call(
                ZREMRANGEBYSCORE,
                CollectionCommandSender.keyArguments(key)
                        .text("min", CollectionCommandSender.formatScore(min))
                        .text("max", CollectionCommandSender.formatScore(max)),
                result -> result.get("removed").integer());
    }

    public CompletionStage<OptionalDouble> score(String key, V member) {
        return commandSender.call(
                ZSCORE,
                CollectionCommandSender.keyArguments(key).bytes("member", commandSender.encode(member)),
                result -> CollectionCommandSender.scoreIfAny(result.get("score")));
    }

    public CompletionStage<OptionalLong> rank(String key, V member) {
        return commandSender.call(
                ZRANK,
                CollectionCommandSender.keyArguments(key).bytes("member", commandSender.encode(member)),
                result -> result.get("rank").integerIfAny());
    }

    public CompletionStage<List<Scored<V>>> range(String key, long start, long stop) {
        return commandSender.call(
                ZRANGE,
                CollectionCommandSender.keyArguments(key)
                        .integer("start", start)
                        .integer("stop", stop),
                result -> commandSender.decodeScoredMembers(result.get("members")));
    }

    /** Returns the members from rank {@code start} to {@code stop}, with ranks that count from the highest score. */
    public CompletionStage<List<Scored<V>>> descendingRange(String key, long start, long stop) {
        return commandSender.call(
                ZREVRANGE,
                CollectionCommandSender.keyArguments(key)
                        .integer("start", start)
                        .integer("stop", stop),
                result -> commandSender.decodeScoredMembers(result.get("members")));
    }

    /** Returns up to {@code count} members in the score range, lowest score first. */
    public CompletionStage<List<Scored<V>>> rangeByScore(String key, double min, double max, int count) {
        return commandSender.call(
                ZRANGEBYSCORE,
                CollectionCommandSender.keyArguments(key)
                        .text("min", CollectionCommandSender.formatScore(min))
                        .text("max", CollectionCommandSender.formatScore(max))
                        .integer("count", count),
                result -> commandSender.decodeScoredMembers(result.get("members")));
    }

    /** Removes and returns at most this many members with the lowest scores. */
    public CompletionStage<List<Scored<V>>> popLowest(String key, int count) {
        return pop(ZPOPMIN, key, count);
    }

    /** Removes and returns at most this many members with the highest scores. */
    public CompletionStage<List<Scored<V>>> popHighest(String key, int count) {
        return pop(ZPOPMAX, key, count);
    }

    /** Pops members. If the reply arrives after the caller has stopped waiting, they are added back with ZADD NX. */
    private CompletionStage<List<Scored<V>>> pop(Command pop, String key, int count) {
        return commandSender.pop(
                pop,
                CollectionCommandSender.keyArguments(key).integer("count", count),
                Duration.ZERO,
                result -> commandSender.decodeScoredMembers(result.get("members")),
                lateResult -> CompletableFuture.allOf(lateResult.get("members").elements().stream()
                        .map(each -> add(
                                        key,
                                        each.get("member").bytes(),
                                        CollectionCommandSender.parseScore(each.get("score")),
                                        /* ifAbsent= */ true)
                                .toCompletableFuture())
                        .toArray(CompletableFuture[]::new)));
    }

    public CompletionStage<Long> size(String key) {
        return commandSender.call(
                ZCARD,
                CollectionCommandSender.keyArguments(key),
                result -> result.get("count").integer());
    }
}
