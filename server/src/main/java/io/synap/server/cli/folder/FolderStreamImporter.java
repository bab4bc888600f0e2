package io.synap.server.cli.folder;

import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliPageFetcher;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.engine.stream.StreamRoom;
import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.server.cli.folder.FolderRoomImporter.Result;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Copies rooms and topics, each with its exclusive groups. A room keeps its offsets, so committed offsets are copied as
 * they are. Confined to one run.
 */
final class FolderStreamImporter {
    private final FolderStreams streams;
    private final FolderRoomImporter rooms;
    private final CliInvocation invocation;
    private final boolean replaces;
    private final ImportSummary summary;

    /** The server's exclusive groups; null until a topic needs them. */
    private @Nullable Map<String, List<Bytes>> liveGroupsByTopic;

    FolderStreamImporter(
            FolderStreams streams,
            FolderRoomImporter rooms,
            CliInvocation invocation,
            boolean replaces,
            ImportSummary summary) {
        this.streams = streams;
        this.rooms = rooms;
        this.invocation = invocation;
        this.replaces = replaces;
        this.summary = summary;
    }

    void copyRoom(StreamRoom room) {
        String item = "room " + Bytes.of(room.name());
        if (!summary.attempt(item, () -> hasFreeName(room, item))) {
            return;
        }
        Result result = rooms.copy(room);
        count(result, "rooms");
        copyGroupsOf(room, result);
    }

    private boolean hasFreeName(StreamRoom room, String item) {
        boolean collides = room.database() == 0 && isLivePartition(room.name());
        if (collides) {
            summary.leaveOut("a topic's partition has its name", item);
        }
        return !collides;
    }

    private boolean isLivePartition(byte[] room) {
        int partition = TopicPartitioner.partitionOfRoom(room);
        try {
            return partition >= 0 && partition < livePartitionCount(Bytes.of(TopicPartitioner.topicOfRoom(room)));
        } catch (SynapClientException e) {
            // Not every room name is valid for a topic. Only a replacement can harm a topic that the user cannot see.
            boolean isHarmless = e.is(ErrorCode.TOPIC_NOT_FOUND)
                    || e.is(ErrorCode.INVALID_ARGUMENT)
                    || (e.is(ErrorCode.NO_PERMISSION) && !replaces);
            if (!isHarmless) {
                throw e;
            }
            return false;
        }
    }

    private long livePartitionCount(Bytes topic) {
        return invocation
                .call("topic.stats", named("topic", topic))
                .get("num_partitions")
                .integer();
    }

    void copyTopic(Bytes topic, int partitionCount) {
        if (!summary.attempt("topic " + topic, () -> createTopic(topic, partitionCount))) {
            return;
        }
        List<Bytes> liveGroups = liveGroupsOf(topic);
        List<Result> results = new ArrayList<>();
        for (int partition = 0; partition < partitionCount; partition++) {
            StreamRoom room = streams.partition(topic, partition);
            if (room == null) {
                summary.leaveOut("the folder lacks it", "partition " + partition + " of topic " + topic);
                results.add(Result.LEFT_OUT);
            } else {
                results.add(rooms.copy(room));
                count(results.getLast(), "partitions");
                copyGroupsOf(room, results.getLast());
            }
        }
        copyGroups(Source.TOPIC, topic, results);
        if (results.contains(Result.COPIED)) {
            for (Bytes group : liveGroups) {
                var _ = summary.attempt("group " + group, () -> rewindGroup(group, topic, results));
            }
        }
    }

    private List<Bytes> liveGroupsOf(Bytes topic) {
        if (liveGroupsByTopic == null) {
            liveGroupsByTopic = new HashMap<>();
            for (Value name : CliPageFetcher.names(invocation, "group.list", "groups")) {
                Bytes group = Bytes.of(name.bytes());
                try {
                    String source = stats(group).get("topic").textIfAny().orElse("");
                    liveGroupsByTopic
                            .computeIfAbsent(source, _ -> new ArrayList<>())
                            .add(group);
                } catch (SynapClientException e) {
                    // The group may have been deleted since it was listed.
                    if (!e.is(ErrorCode.GROUP_NOT_FOUND)) {
                        throw e;
                    }
                }
            }
        }
        return liveGroupsByTopic.getOrDefault(text(topic), List.of());
    }

    /**
     * Resets a group to the start of each loaded partition for which the folder has no offset. Its position refers to the
     * replaced events, so it would skip later ones. A member can have a position without a committed offset.
     */
    private boolean rewindGroup(Bytes name, Bytes topic, List<Result> partitions) {
        Optional<ExclusiveGroupState> stored = streams.groupsOf(Source.TOPIC, topic).stream()
                .filter(group -> group.name().equals(name))
                .findAny();
        Value live = stats(name);
        boolean hasMembers = live.get("member_count").integer() > 0;
        List<CliRequestBuilder> offsets = new ArrayList<>();
        for (Value progress : live.get("partitions").elements()) {
            int partition = (int) progress.get("partition_id").integer();
            boolean isLoaded = partition < partitions.size() && partitions.get(partition) == Result.COPIED;
            boolean hasPosition = hasMembers || !progress.get("offset").isNull();
            if (isLoaded
                    && hasPosition
                    && stored.filter(group -> hasOffset(group, partition)).isEmpty()) {
                offsets.add(offset(partition, 0));
            }
        }
        reset(name, offsets);
        return true;
    }

    private void count(Result result, String counter) {
        if (result != Result.LEFT_OUT) {
            summary.add(result == Result.COPIED ? counter : counter + "_unchanged", 1);
        }
    }

    private boolean createTopic(Bytes topic, int partitionCount) {
        CliRequestBuilder create = named("topic", topic).number("num_partitions", partitionCount);
        if (createUnlessExists("topic.create", create, ErrorCode.TOPIC_EXISTS)) {
            summary.add("topics", 1);
            return true;
        }
        if (livePartitionCount(topic) >= partitionCount) {
            return true;
        }
        if (replaces) {
            var _ = invocation.call("topic.alter", create);
        } else {
            summary.leaveOut("it exists with fewer partitions; --replace adds them", "topic " + topic);
        }
        return replaces;
    }

    private void copyGroupsOf(StreamRoom room, Result result) {
        if (room.database() == 0) {
            copyGroups(Source.ROOM, Bytes.of(room.name()), List.of(result));
        }
    }

    /** Leaves the groups out with their source, because their offsets would then refer to other events. */
    private void copyGroups(Source type, Bytes source, List<Result> partitions) {
        if (partitions.stream().anyMatch(result -> result != Result.LEFT_OUT)) {
            for (ExclusiveGroupState group : streams.groupsOf(type, source)) {
                var _ = summary.attempt("group " + group.name(), () -> copyGroup(group, partitions));
            }
        }
    }

    private boolean copyGroup(ExclusiveGroupState group, List<Result> partitions) {
        String sourceField = group.source() == Source.TOPIC ? "topic" : "room";
        CliRequestBuilder create = named("group_id", group.name())
                .text(sourceField, text(group.sourceName()))
                .text("strategy", group.strategy().name().toLowerCase(Locale.ROOT))
                .number("session_timeout_ms", group.sessionTimeoutMillis());
        boolean isCreated = createUnlessExists("group.create", create, ErrorCode.GROUP_EXISTS);
        Value live = stats(group.name());
        if (!live.get(sourceField).textIfAny().orElse("").equals(text(group.sourceName()))) {
            summary.leaveOut("a group with its name reads another topic or room", "group " + group.name());
            return false;
        }
        summary.add(isCreated ? "groups" : "groups_unchanged", 1);
        List<CliRequestBuilder> offsets = new ArrayList<>();
        for (Value progress : live.get("partitions").elements()) {
            int partition = (int) progress.get("partition_id").integer();
            Result result = partition < partitions.size() ? partitions.get(partition) : Result.LEFT_OUT;
            // An offset that the server's group has committed stays, unless its partition was just loaded.
            boolean isNeeded = result == Result.COPIED
                    || (result == Result.UNCHANGED && progress.get("offset").isNull());
            if (isNeeded && hasOffset(group, partition)) {
                offsets.add(offset(partition, group.committed().get(partition)));
            }
        }
        reset(group.name(), offsets);
        return true;
    }

    private static boolean hasOffset(ExclusiveGroupState group, int partition) {
        return partition < group.partitions() && group.committed().get(partition) != ExclusiveGroupState.NONE;
    }

    private static CliRequestBuilder offset(int partition, long offset) {
        return new CliRequestBuilder().number("partition_id", partition).number("offset", offset);
    }

    private Value stats(Bytes group) {
        return invocation.call("group.stats", named("group_id", group));
    }

    private void reset(Bytes group, List<CliRequestBuilder> offsets) {
        if (!offsets.isEmpty()) {
            var _ = invocation.call("group.reset", named("group_id", group).objects("offsets", offsets));
        }
    }

    private boolean createUnlessExists(String command, CliRequestBuilder request, ErrorCode exists) {
        try {
            var _ = invocation.call(command, request);
            return true;
        } catch (SynapClientException e) {
            if (!e.is(exists)) {
                throw e;
            }
            return false;
        }
    }

    private static CliRequestBuilder named(String field, Bytes name) {
        return new CliRequestBuilder().text(field, text(name));
    }

    private static String text(Bytes name) {
        return new String(name.toArray(), StandardCharsets.UTF_8);
    }
}
