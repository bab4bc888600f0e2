package io.synap.engine;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.ExclusiveGroupState.MemberState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.Commit;
import io.synap.protocol.oplog.TopicOperation.CreateGroup;
import io.synap.protocol.oplog.TopicOperation.Heartbeat;
import io.synap.protocol.oplog.TopicOperation.Join;
import io.synap.protocol.oplog.TopicOperation.Leave;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.ResetOffsets;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A group with a test interface that uses strings. Confined to one thread. */
final class ExclusiveGroupFixture {
    static final long SESSION_MILLIS = 10_000;

    final EngineFixture store;
    final Bytes name;

    ExclusiveGroupFixture(EngineFixture store, String name) {
        this.store = store;
        this.name = Bytes.utf8(name);
    }

    static ExclusiveGroupFixture create(EngineFixture store, String name, int partitions, Strategy strategy) {
        ExclusiveGroupFixture group = new ExclusiveGroupFixture(store, name);
        group.apply(
                new CreateGroup(group.name, Source.TOPIC, Bytes.utf8("orders"), partitions, strategy, SESSION_MILLIS));
        return group;
    }

    /** The error, or null if the operation was applied. */
    @Nullable
    ErrorCode apply(TopicOperation operation) {
        OperationOutcome outcome = store.apply(operation);
        if (outcome.applied() == (outcome.rejection() != null)) {
            throw new AssertionError("neither applied nor rejected: " + operation);
        }
        return outcome.rejection();
    }

    /** Returns the new generation. */
    long join(String member) {
        if (apply(new Join(name, Bytes.utf8(member), 0)) != null) {
            throw new AssertionError(member + " could not join");
        }
        return store.outcome.number();
    }

    /**
     * Joins as a member that releases its partitions. The generation is 0 at first, later the one whose assignment it
     * follows.
     */
    long join(String member, long generation) {
        if (apply(new Join(name, Bytes.utf8(member), 0, generation)) != null) {
            throw new AssertionError(member + " could not join");
        }
        return store.outcome.number();
    }

    @Nullable
    ErrorCode leave(String member) {
        return apply(new Leave(name, Bytes.utf8(member)));
    }

    @Nullable
    ErrorCode heartbeat(String member) {
        return apply(new Heartbeat(name, Bytes.utf8(member)));
    }

    @Nullable
    ErrorCode commit(String member, long generation, int partition, long offset) {
        return apply(new Commit(name, Bytes.utf8(member), generation, List.of(new PartitionOffset(partition, offset))));
    }

    @Nullable
    ErrorCode reset(int partition, long offset) {
        return apply(new ResetOffsets(name, List.of(new PartitionOffset(partition, offset))));
    }

    Shard shard() {
        return store.shardOf(name.toString());
    }

    void advance(long millis) {
        store.now += millis;
        var _ = store.advance(shard(), 1_000);
    }

    @Nullable
    ExclusiveGroupState stateOrNull() {
        return EngineFixture.withEncoded(
                new Heartbeat(name, Bytes.EMPTY),
                operation -> shard().topics()
                        .group(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation)));
    }

    ExclusiveGroupState state() {
        return Objects.requireNonNull(stateOrNull());
    }

    /** The partitions that a member owns. */
    List<Integer> owned(String member) {
        MemberState state = state().member(Bytes.utf8(member));
        return state == null ? List.of() : state.partitions();
    }

    long committed(int partition) {
        return state().committed().get(partition);
    }
}
