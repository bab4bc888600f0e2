package io.synap.server.data.feed;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.server.data.feed.ChangeFeedRpcs.Change;
import io.synap.server.data.feed.ChangeFeedRpcs.ChangeSet;
import io.synap.server.data.feed.ChangeFeedRpcs.ReadRequest;
import io.synap.server.data.feed.ChangeFeedRpcs.ReadResponse;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One {@link ChangeFeedRpcs#READ} call to a group, on behalf of the readers of an event loop. Confined to that loop.
 *
 * <p>The call reads from the position of the least recently served reader. Every reader that is not behind that position
 * shares the batch, and skips what it has seen. So readers converge, and then cost the group one scan in all.
 */
final class ShardGroupFeedPoll {
    private static final int VERIFICATIONS_MAX = 256;

    /** With more patterns, the group sends the changes of all names. */
    private static final int PATTERNS_MAX = 100;

    private static final int CHANGES_MIN = 128;
    private static final int CHANGES_MAX = 4096;

    /** The part of one reader in this call. */
    private static final class Participant {
        /** The shards to resolve. One that reaches the group after the request needs a later state of the group. */
        long requestedShards;
        /** The shards for which the reader consumes the batch. */
        long readShards;
        /** The group under which the reader lists the position to verify. */
        int listedGroup;
        /** The index of that position in the request; -1 for none. */
        int verification = -1;
    }

    private final int group;
    private final long round;
    private final long[] ownerEpochs;
    private final Map<ClusterFeedReader, Participant> participants = new LinkedHashMap<>();

    // The request.
    private final List<ChangeFeedPosition> positionsToVerify = new ArrayList<>();
    private final long[] sequences = new long[HashSlots.SHARDS];
    private final Set<ChangedObjectType> families = EnumSet.noneOf(ChangedObjectType.class);
    private final Set<String> patterns = new LinkedHashSet<>();
    private boolean needsAllNames;
    private long shards;
    private long capacity;

    /** Whether a reader can make further progress without a further write. */
    private boolean hasBacklog;

    /** @param history the replication history that the group reported last; null if it has not responded yet */
    ShardGroupFeedPoll(
            int group,
            long round,
            @Nullable ReplicationHistoryId history,
            long[] ownerEpochs,
            List<ClusterFeedReader> readers) {
        this.group = group;
        this.round = round;
        this.ownerEpochs = ownerEpochs.clone();
        readers.stream()
                .filter(reader -> !reader.isResolved() || reader.position.shardsIn(group) != 0)
                .sorted(Comparator.comparingLong(reader -> reader.lastServedRounds.getOrDefault(group, 0L)))
                .forEachOrdered(reader -> add(reader, history));
    }

    private void add(ClusterFeedReader reader, @Nullable ReplicationHistoryId history) {
        ClusterFeedPosition position = reader.position;
        Participant participant = new Participant();
        participants.put(reader, participant);
        participant.requestedShards = position.shardsIn(group) | position.shardsIn(ClusterFeedPosition.UNKNOWN_GROUP);
        participant.listedGroup =
                position.history(ClusterFeedPosition.UNKNOWN_GROUP) == null ? group : ClusterFeedPosition.UNKNOWN_GROUP;
        ReplicationHistoryId listedHistory = position.history(participant.listedGroup);
        if (listedHistory != null && !listedHistory.equals(history) && positionsToVerify.size() < VERIFICATIONS_MAX) {
            participant.verification = positionsToVerify.size();
            positionsToVerify.add(Objects.requireNonNull(position.inGroup(participant.listedGroup)));
        }
        long readable = reader.capacity() > 0 ? reader.readableShards(group) : 0;
        if (ClusterFeedPosition.select(readable & shards, shard -> position.sequence(shard) < sequences[shard]) != 0) {
            hasBacklog = true;
        } else if (readable != 0) {
            participant.readShards = readable;
            widenRequest(reader, readable);
        }
    }

    private void widenRequest(ClusterFeedReader reader, long readable) {
        if (shards == 0) {
            reader.lastServedRounds.put(group, round);
        }
        for (long added = readable & ~shards; added != 0; added &= added - 1) {
            int shard = Long.numberOfTrailingZeros(added);
            sequences[shard] = reader.position.sequence(shard);
        }
        shards |= readable;
        capacity += reader.capacity();
        families.addAll(reader.filter().families());
        if (!needsAllNames) {
            patterns.addAll(reader.filter().patternTexts());
            needsAllNames = reader.filter().patternTexts().isEmpty() || patterns.size() > PATTERNS_MAX;
        }
    }

    int group() {
        return group;
    }

    boolean isNeeded() {
        return !participants.isEmpty();
    }

    ReadRequest request() {
        return new ReadRequest(
                List.copyOf(positionsToVerify),
                shards,
                Arrays.stream(sequences).boxed().toList(),
                List.copyOf(families),
                needsAllNames ? List.of() : List.copyOf(patterns),
                Math.clamp(capacity, CHANGES_MIN, CHANGES_MAX));
    }

    /** Compares the readers' positions with the state of the group's log. */
    void resolve(ReadResponse response, List<Integer> allGroups) {
        participants.keySet().removeIf(ClusterFeedReader::isDone);
        participants.forEach((reader, participant) -> {
            try {
                if (verifyHistory(reader, participant, response, allGroups)) {
                    hasBacklog |= reader.resolve(participant.requestedShards, group, response, ownerEpochs);
                    participant.readShards &= response.batch().shards() & reader.readableShards(group);
                } else {
                    participant.readShards = 0;
                }
            } catch (SynapException e) {
                reader.onFailure(e);
            }
        });
    }

    /** Returns whether the reader's sequences in this group are known to belong to the group's history. */
    private boolean verifyHistory(
            ClusterFeedReader reader, Participant participant, ReadResponse response, List<Integer> allGroups) {
        ReplicationHistoryId history = response.batch().end().history();
        ReplicationHistoryId listedHistory = reader.position.history(participant.listedGroup);
        if (listedHistory == null) {
            return true;
        }
        boolean hasVerdict = participant.verification >= 0;
        if (listedHistory.equals(history) || (hasVerdict && response.verdicts().get(participant.verification))) {
            reader.position.confirmHistory(participant.listedGroup, group, history);
            return true;
        }
        if (hasVerdict) {
            reader.onHistoryRejected(participant.listedGroup, group, allGroups);
        }
        return false;
    }

    /** Offers a change set to a reader. A full reader leaves the batch, and reads the rest again later. */
    void offer(ClusterFeedReader reader, ChangeSet changeSet, List<Change> matching) {
        Participant participant = participants.get(reader);
        if (participant != null && participant.readShards != 0 && !reader.isDone()) {
            long remaining =
                    reader.capacity() > 0 ? reader.consume(participant.readShards, group, changeSet, matching) : 0;
            hasBacklog |= remaining != participant.readShards;
            participant.readShards = remaining;
        }
    }

    /** Moves the readers to the end of the batch, and returns whether the next poll should follow at once. */
    boolean finish(ReadResponse response) {
        participants.forEach((reader, participant) -> {
            reader.finishBatch(participant.readShards, response);
            if (participant.readShards != 0 && response.batch().isCaughtUp()) {
                reader.lastServedRounds.put(group, round);
            }
        });
        return hasBacklog || !response.batch().isCaughtUp();
    }
}
