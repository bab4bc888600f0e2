package io.synap.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.ExclusiveGroupState.MemberState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A simple model of a group. It does not calculate assignments: it takes the owners of each generation from the group,
 * and checks that the assignment is valid and does not change within the generation.
 */
final class ExclusiveGroupReferenceModel {
    private record Session(long timeoutMillis, long deadline) {}

    private final TopicOperation.CreateGroup settings;
    private final Map<Bytes, Session> members = new HashMap<>();
    private final Map<Integer, Long> committed = new HashMap<>();
    private Map<Integer, Bytes> owners = Map.of();
    /** Members that release partitions, with the partitions that they have lost and not released. */
    private final Set<Bytes> releasing = new HashSet<>();

    private final Map<Integer, Bytes> held = new HashMap<>();
    private int partitions;
    private long generation;
    private boolean assignmentKnown = true;

    ExclusiveGroupReferenceModel(TopicOperation.CreateGroup settings) {
        this.settings = settings;
        this.partitions = settings.partitions();
    }

    long generation() {
        return generation;
    }

    @Nullable
    ErrorCode join(TopicOperation.Join join, long now) {
        Session present = members.get(join.member());
        if (present != null && join.generation() != 0) {
            renew(join.member(), now);
            boolean stops = join.generation() == TopicOperation.Join.NON_COOPERATIVE && releasing.remove(join.member());
            if ((stops || join.generation() == generation) && held.values().removeIf(join.member()::equals)) {
                nextGeneration();
            }
            return null;
        }
        if (join.generation() > 0) {
            return ErrorCode.MEMBER_NOT_FOUND;
        }
        if (join.generation() >= 0) {
            releasing.add(join.member());
        }
        long timeout = join.sessionTimeoutMillis() == 0 ? settings.sessionTimeoutMillis() : join.sessionTimeoutMillis();
        members.put(join.member(), new Session(timeout, now + timeout));
        nextGeneration();
        return null;
    }

    @Nullable
    ErrorCode leave(Bytes member) {
        if (members.remove(member) == null) {
            return ErrorCode.MEMBER_NOT_FOUND;
        }
        forget(member);
        nextGeneration();
        return null;
    }

    @Nullable
    ErrorCode heartbeat(Bytes member, long now) {
        if (!members.containsKey(member)) {
            return ErrorCode.MEMBER_NOT_FOUND;
        }
        renew(member, now);
        return null;
    }

    @Nullable
    ErrorCode commit(TopicOperation.Commit commit, long now) {
        boolean byMember = commit.member().length() > 0;
        if (byMember != members.containsKey(commit.member()) || (!byMember && !members.isEmpty())) {
            return ErrorCode.MEMBER_NOT_FOUND;
        }
        if (byMember && commit.generation() != generation) {
            return ErrorCode.STALE_GENERATION;
        }
        ErrorCode wrong = whyWrong(commit.offsets());
        if (wrong != null) {
            return wrong;
        }
        for (PartitionOffset offset : commit.offsets()) {
            if (byMember
                    && !owns(owners, commit.member(), offset.partition())
                    && !owns(held, commit.member(), offset.partition())) {
                return ErrorCode.PARTITION_NOT_ASSIGNED;
            }
        }
        commit.offsets().forEach(offset -> committed.put(offset.partition(), offset.offset()));
        if (byMember) {
            renew(commit.member(), now);
        }
        return null;
    }

    @Nullable
    ErrorCode reset(List<PartitionOffset> offsets) {
        ErrorCode wrong = whyWrong(offsets);
        if (wrong == null) {
            offsets.forEach(offset -> committed.put(offset.partition(), offset.offset()));
            if (!members.isEmpty()) {
                nextGeneration();
            }
        }
        return wrong;
    }

    @Nullable
    ErrorCode grow(int count) {
        if (count <= partitions) {
            return ErrorCode.INVALID_ARGUMENT;
        }
        partitions = count;
        if (!members.isEmpty()) {
            nextGeneration();
        }
        return null;
    }

    boolean resume(long now) {
        List.copyOf(members.keySet()).forEach(member -> renew(member, now));
        return !members.isEmpty();
    }

    /** The deadlines that have passed. */
    List<Long> due(long now) {
        List<Long> due = new ArrayList<>();
        members.values().stream()
                .map(Session::deadline)
                .filter(deadline -> deadline <= now)
                .forEach(due::add);
        return due;
    }

    /** An ADVANCE removed these members; their sessions must have expired. */
    void expired(Set<Bytes> gone, long now) {
        for (Bytes member : gone) {
            Session session = Objects.requireNonNull(members.remove(member));
            assertThat(session.deadline()).isLessThanOrEqualTo(now);
            forget(member);
        }
        if (!gone.isEmpty()) {
            nextGeneration();
        }
    }

    Set<Bytes> members() {
        return new HashSet<>(members.keySet());
    }

    /** Compares the group with the model and checks the assignment. */
    void check(ExclusiveGroupState state) {
        assertThat(state.generation()).isEqualTo(generation);
        Map<Integer, Bytes> actual = new HashMap<>();
        Set<Bytes> ids = new HashSet<>();
        int least = Integer.MAX_VALUE;
        int most = 0;
        for (MemberState member : state.members()) {
            assertThat(ids.add(member.id())).isTrue();
            Session session = Objects.requireNonNull(members.get(member.id()));
            assertThat(member.sessionDeadline()).isEqualTo(session.deadline());
            least = Math.min(least, member.partitions().size());
            most = Math.max(most, member.partitions().size());
            for (int partition : member.partitions()) {
                if (actual.put(partition, member.id()) != null) {
                    throw new AssertionError("partition " + partition + " has two owners");
                }
            }
        }
        assertThat(ids).isEqualTo(members.keySet());
        if (!assignmentKnown) {
            hold(actual);
        }
        assertThat(actual).hasSize(members.isEmpty() ? 0 : partitions - held.size());
        assertThat(members.isEmpty() || most - least <= 1 || !held.isEmpty())
                .as("balanced")
                .isTrue();
        if (assignmentKnown) {
            assertThat(actual).as("owners within a generation").isEqualTo(owners);
        } else if (settings.strategy() == Strategy.STICKY && releasing.isEmpty()) {
            assertStuck(actual, most);
        }
        owners = actual;
        assignmentKnown = true;
        for (int partition = 0; partition < partitions; partition++) {
            long offset = state.committed().get(partition);
            long expected = committed.getOrDefault(partition, ExclusiveGroupState.NONE);
            if (offset != expected) {
                throw new AssertionError("partition " + partition + " has offset " + offset + ", not " + expected);
            }
        }
    }

    /** A partition held by a member that releases partitions has no other owner before it is released. */
    private void hold(Map<Integer, Bytes> actual) {
        for (int partition = 0; partition < partitions; partition++) {
            Bytes last = held.getOrDefault(partition, owners.get(partition));
            held.remove(partition);
            if (last != null && releasing.contains(last) && !owns(actual, last, partition)) {
                assertThat(actual).doesNotContainKey(partition);
                held.put(partition, last);
            }
        }
    }

    private void forget(Bytes member) {
        releasing.remove(member);
        held.values().removeIf(member::equals);
        owners = owners.entrySet().stream()
                .filter(each -> !each.getValue().equals(member))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    /** A remaining member may lose a partition only if it keeps its fair share. */
    private void assertStuck(Map<Integer, Bytes> actual, int most) {
        Map<Bytes, Integer> shares = new HashMap<>();
        actual.values().forEach(member -> shares.merge(member, 1, Integer::sum));
        int floor = members.isEmpty() ? 0 : partitions / members.size();
        owners.forEach((partition, owner) -> {
            if (members.containsKey(owner) && !owns(actual, owner, partition)) {
                assertThat(shares.getOrDefault(owner, 0)).isBetween(floor, most);
                // The member must have kept as many as it has, because no member gets a partition in exchange for
                // another.
                long kept = owners.entrySet().stream()
                        .filter(each -> each.getValue().equals(owner))
                        .filter(each -> owns(actual, owner, each.getKey()))
                        .count();
                assertThat(kept).isEqualTo(shares.getOrDefault(owner, 0).longValue());
            }
        });
    }

    private static boolean owns(Map<Integer, Bytes> owners, Bytes member, int partition) {
        Bytes owner = owners.get(partition);
        return owner != null && owner.equals(member);
    }

    private void renew(Bytes member, long now) {
        members.computeIfPresent(
                member,
                (id, session) -> new Session(
                        session.timeoutMillis(), Math.max(session.deadline(), now + session.timeoutMillis())));
    }

    private void nextGeneration() {
        generation++;
        assignmentKnown = false;
    }

    private @Nullable ErrorCode whyWrong(List<PartitionOffset> offsets) {
        for (PartitionOffset offset : offsets) {
            if (offset.partition() < 0 || offset.partition() >= partitions) {
                return ErrorCode.PARTITION_NOT_FOUND;
            }
            if (offset.offset() < 0) {
                return ErrorCode.OFFSET_OUT_OF_RANGE;
            }
        }
        return offsets.isEmpty() ? ErrorCode.INVALID_ARGUMENT : null;
    }
}
