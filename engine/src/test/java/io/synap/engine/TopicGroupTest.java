package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.TopicOperation.Commit;
import io.synap.protocol.oplog.TopicOperation.CreateGroup;
import io.synap.protocol.oplog.TopicOperation.CreateTopic;
import io.synap.protocol.oplog.TopicOperation.DeleteGroup;
import io.synap.protocol.oplog.TopicOperation.DeleteTopic;
import io.synap.protocol.oplog.TopicOperation.Join;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.ResumeSessions;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests topics and consumer groups: membership, rebalancing, offset commits and session timeouts. */
final class TopicGroupTest {
    private final EngineFixture store = new EngineFixture();
    private final ExclusiveGroupFixture group = ExclusiveGroupFixture.create(store, "billing", 4, Strategy.RANGE);

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void eachJoinOrLeaveReassignsPartitionsInANewGeneration() {
        assertThat(group.state().generation()).isZero();
        assertThat(group.join("a")).isEqualTo(1);
        assertThat(group.owned("a")).containsExactly(0, 1, 2, 3);
        assertThat(group.join("b")).isEqualTo(2);
        assertThat(group.owned("a")).containsExactly(0, 1);
        assertThat(group.owned("b")).containsExactly(2, 3);
        assertThat(group.leave("a")).isNull();
        assertThat(group.state().generation()).isEqualTo(3);
        assertThat(group.owned("b")).containsExactly(0, 1, 2, 3);
        assertThat(group.leave("a")).isEqualTo(ErrorCode.MEMBER_NOT_FOUND);
        assertThat(group.leave("b")).isNull();
        assertThat(group.state().members()).isEmpty();
    }

    @Test
    void repeatedJoinIsIdempotent() {
        assertThat(group.join("a")).isEqualTo(1);
        assertThat(group.join("a")).isEqualTo(1);
        assertThat(group.state().members()).hasSize(1);
    }

    @Test
    void fifthConsumerOfFourPartitionsStaysIdleUntilAnotherConsumerLeaves() {
        for (String member : List.of("a", "b", "c", "d", "e")) {
            group.join(member);
        }
        assertThat(group.owned("e")).isEmpty();
        group.leave("a");
        assertThat(group.owned("e")).hasSize(1);
    }

    @Test
    void offsetCommitIsRejectedForUnknownMemberStaleGenerationOrUnassignedPartition() {
        group.join("a");
        assertThat(group.commit("a", 1, 0, 5)).isNull();
        assertThat(group.committed(0)).isEqualTo(5);
        group.join("b");
        assertThat(group.commit("a", 1, 0, 6)).isEqualTo(ErrorCode.STALE_GENERATION);
        assertThat(group.commit("a", 2, 2, 6)).isEqualTo(ErrorCode.PARTITION_NOT_ASSIGNED);
        assertThat(group.commit("c", 2, 2, 6)).isEqualTo(ErrorCode.MEMBER_NOT_FOUND);
        assertThat(group.commit("", 2, 2, 6)).isEqualTo(ErrorCode.MEMBER_NOT_FOUND);
        assertThat(group.commit("b", 2, 4, 6)).isEqualTo(ErrorCode.PARTITION_NOT_FOUND);
        assertThat(group.commit("b", 2, -1, 6)).isEqualTo(ErrorCode.PARTITION_NOT_FOUND);
        assertThat(group.commit("b", 2, 2, -1)).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
        assertThat(group.state().committed()).containsExactly(5L, -1L, -1L, -1L);
        assertThat(group.commit("b", 2, 2, 6)).isNull();
        assertThat(group.state().committed()).containsExactly(5L, -1L, 6L, -1L);
    }

    @Test
    void cooperativeRebalanceReassignsPartitionOnlyAfterPreviousOwnerReleasesIt() {
        assertThat(group.join("a", 0)).isEqualTo(1);
        assertThat(group.join("b", 0)).isEqualTo(2);
        assertThat(group.owned("a")).containsExactly(0, 1);
        assertThat(group.owned("b")).isEmpty();
        assertThat(group.state().members().getFirst().revoked()).containsExactly(2, 3);
        assertThat(group.commit("a", 2, 2, 7)).as("events in progress").isNull();
        assertThat(group.commit("b", 2, 2, 8)).isEqualTo(ErrorCode.PARTITION_NOT_ASSIGNED);
        assertThat(group.join("a", 1))
                .as("it does not know the new generation yet")
                .isEqualTo(2);
        assertThat(group.owned("b")).isEmpty();
        assertThat(group.join("a", 2)).isEqualTo(3);
        assertThat(group.owned("b")).containsExactly(2, 3);
        assertThat(group.commit("a", 3, 2, 9)).isEqualTo(ErrorCode.PARTITION_NOT_ASSIGNED);
        assertThat(group.join("a", 3)).as("there is nothing to release").isEqualTo(3);
    }

    @Test
    void memberThatRejoinsInEagerModeImmediatelyHandsOverItsRevokedPartitions() {
        group.join("a", 0);
        assertThat(group.join("b", 0)).isEqualTo(2);
        assertThat(group.join("a", Join.UNSPECIFIED))
                .as("as logs of earlier versions have it")
                .isEqualTo(2);
        assertThat(group.owned("b")).isEmpty();
        assertThat(group.join("a")).isEqualTo(3);
        assertThat(group.owned("b")).containsExactly(2, 3);
        assertThat(group.join("c", 0)).isEqualTo(4);
        assertThat(group.state().members().getFirst().revoked()).isEmpty();
    }

    @Test
    void partitionIsReassignedWhenPreviousOwnersSessionExpires() {
        group.join("a", 0);
        group.advance(1);
        group.join("b", 0);
        group.advance(ExclusiveGroupFixture.SESSION_MILLIS - 1);
        assertThat(group.owned("b")).containsExactly(0, 1, 2, 3);
    }

    @Test
    void restartedMemberFencesItsPreviousInstance() {
        group.join("a", 0);
        long epoch = group.state().members().getFirst().epoch();
        assertThat(group.join("a", 0)).isEqualTo(2);
        assertThat(group.state().members()).hasSize(1);
        assertThat(group.state().members().getFirst().epoch()).isGreaterThan(epoch);
        assertThat(group.owned("a")).containsExactly(0, 1, 2, 3);
        assertThat(group.commit("a", 1, 0, 5)).isEqualTo(ErrorCode.STALE_GENERATION);
        group.advance(ExclusiveGroupFixture.SESSION_MILLIS);
        assertThat(group.state().members()).isEmpty();
    }

    @Test
    void multiPartitionOffsetCommitIsAtomic() {
        group.join("a");
        group.join("b");
        Commit both = new Commit(
                group.name, Bytes.utf8("a"), 2, List.of(new PartitionOffset(1, 7), new PartitionOffset(2, 7)));
        assertThat(group.apply(both)).isEqualTo(ErrorCode.PARTITION_NOT_ASSIGNED);
        assertThat(group.committed(1)).isEqualTo(ExclusiveGroupState.NONE);
        Commit nothing = new Commit(group.name, Bytes.utf8("a"), 2, List.of());
        assertThat(group.apply(nothing)).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    }

    @Test
    void offsetCommitWithoutMemberIdIsAcceptedOnlyWhileGroupIsEmpty() {
        assertThat(group.commit("", 0, 3, 11)).isNull();
        assertThat(group.committed(3)).isEqualTo(11);
        group.join("a");
        assertThat(group.commit("", 0, 3, 12)).isEqualTo(ErrorCode.MEMBER_NOT_FOUND);
    }

    @Test
    void offsetResetFencesCommitsOfThePreviousGeneration() {
        group.join("a");
        assertThat(group.commit("a", 1, 0, 100)).isNull();
        assertThat(group.reset(0, 20)).isNull();
        assertThat(group.commit("a", 1, 0, 101)).isEqualTo(ErrorCode.STALE_GENERATION);
        assertThat(group.committed(0)).isEqualTo(20);
        assertThat(group.owned("a")).containsExactly(0, 1, 2, 3);
        assertThat(group.commit("a", 2, 0, 21)).isNull();
        assertThat(group.reset(9, 0)).isEqualTo(ErrorCode.PARTITION_NOT_FOUND);
    }

    @Test
    void memberWithoutHeartbeatsIsRemovedAfterSessionTimeout() {
        group.join("a");
        group.join("b");
        group.advance(ExclusiveGroupFixture.SESSION_MILLIS - 1);
        assertThat(group.heartbeat("a")).isNull();
        group.advance(1);
        assertThat(group.state().generation()).isEqualTo(3);
        assertThat(group.owned("a")).containsExactly(0, 1, 2, 3);
        assertThat(group.heartbeat("b")).isEqualTo(ErrorCode.MEMBER_NOT_FOUND);
        assertThat(group.commit("b", 2, 2, 1)).isEqualTo(ErrorCode.MEMBER_NOT_FOUND);
        group.advance(ExclusiveGroupFixture.SESSION_MILLIS);
        assertThat(group.state().members()).isEmpty();
        assertThat(group.shard().nextDeadline()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void offsetCommitResetsTheConsumersSessionTimeout() {
        group.join("a");
        group.advance(ExclusiveGroupFixture.SESSION_MILLIS - 1);
        assertThat(group.commit("a", 1, 0, 1)).isNull();
        group.advance(ExclusiveGroupFixture.SESSION_MILLIS - 1);
        assertThat(group.state().members()).hasSize(1);
    }

    @Test
    void silentConsumerIsRemovedAfterTheSessionTimeoutItRequestedOnJoin() {
        assertThat(group.apply(new Join(group.name, Bytes.utf8("quick"), 500))).isNull();
        group.join("slow");
        group.advance(500);
        assertThat(group.state().members())
                .extracting(member -> member.id().toString())
                .containsExactly("slow");
    }

    @Test
    void simultaneousSessionTimeoutsCauseOneRebalance() {
        group.join("a");
        group.join("b");
        group.join("c");
        group.advance(ExclusiveGroupFixture.SESSION_MILLIS);
        assertThat(group.state().members()).isEmpty();
        assertThat(group.state().generation()).isEqualTo(4);
    }

    @Test
    void timedOutMembersAreRemovedOldestFirst() {
        group.join("a");
        store.now++;
        group.join("b");
        store.now += ExclusiveGroupFixture.SESSION_MILLIS;
        assertThat(store.advance(group.shard(), 1).number()).isEqualTo(1);
        assertThat(group.owned("b")).containsExactly(0, 1, 2, 3);
    }

    @Test
    void serverDowntimeDoesNotCountTowardConsumerSessionTimeouts() {
        group.join("a");
        // The node was stopped for a day, so it received no heartbeats.
        store.now += 86_400_000;
        assertThat(store.apply(group.shard(), new ResumeSessions()).applied()).isTrue();
        group.advance(ExclusiveGroupFixture.SESSION_MILLIS - 1);
        assertThat(group.commit("a", 1, 0, 9)).isNull();
        group.advance(ExclusiveGroupFixture.SESSION_MILLIS);
        assertThat(group.state().members()).isEmpty();
        assertThat(store.apply(group.shard(), new ResumeSessions()).applied()).isFalse();
    }

    @Test
    void duplicateCreateOrDeleteOfTopicOrGroupIsRejected() {
        CreateTopic create = new CreateTopic(Bytes.utf8("orders"), 4);
        assertThat(group.apply(create)).isNull();
        assertThat(group.apply(create)).isEqualTo(ErrorCode.TOPIC_EXISTS);
        assertThat(group.apply(new DeleteTopic(Bytes.utf8("orders")))).isNull();
        assertThat(group.apply(new DeleteTopic(Bytes.utf8("orders")))).isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
        assertThat(group.apply(new CreateGroup(group.name, Source.ROOM, Bytes.utf8("log"), 1, Strategy.STICKY, 1_000)))
                .isEqualTo(ErrorCode.GROUP_EXISTS);
        group.join("a");
        assertThat(group.apply(new DeleteGroup(group.name))).isNull();
        assertThat(group.apply(new DeleteGroup(group.name))).isEqualTo(ErrorCode.GROUP_NOT_FOUND);
        assertThat(group.heartbeat("a")).isEqualTo(ErrorCode.GROUP_NOT_FOUND);
        assertThat(group.shard().nextDeadline()).isEqualTo(Long.MAX_VALUE);
        assertThat(group.shard().usedBytes()).isZero();
    }
}
