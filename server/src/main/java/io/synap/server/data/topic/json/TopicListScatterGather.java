package io.synap.server.data.topic.json;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.control.listing.ListingRpcs;
import io.synap.server.control.listing.ScatterGatherListing;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The lists of topics and of their groups, for a cluster with several shard groups. Stateless. */
public final class TopicListScatterGather {
    public static final ScatterGatherListing TOPICS = new ScatterGatherListing(
            ListingRpcs.TOPICS,
            (shard, after, limit) -> shard.topics().topicNames(after, limit),
            (access, name, out) -> {
                TopicState topic = access.lockedShard().topics().topic(name.address(), name.length());
                if (topic == null) {
                    return null;
                }
                writeSummary(out, topic, access);
                return Bytes.EMPTY;
            });

    public static final ScatterGatherListing GROUPS = new ScatterGatherListing(
            ListingRpcs.CONSUMER_GROUPS,
            (shard, after, limit) -> shard.topics().groupNames(after, limit),
            (access, name, out) -> {
                ExclusiveGroupState group = access.lockedShard().topics().group(name.address(), name.length());
                if (group == null) {
                    return null;
                }
                ExclusiveGroupJsonWriter.writeSummary(out, group);
                // The client also needs permission on this name to see the entry.
                return group.sourceName();
            });

    private TopicListScatterGather() {}

    static void writeSummary(ResultEncoder out, TopicState topic, ShardAccessor access) {
        out.beginObject().name("topic").text(TopicArgumentReader.displayName(topic.name()));
        out.name("num_partitions").number(topic.partitions());
        out.name("created_at").number(access.toWall(topic.createdMillis()));
        out.endObject();
    }

    /** Writes a response that has a page of names in the given field. */
    static void names(CommandCall call, String field, List<Bytes> names, @Nullable String cursor) {
        ResultEncoder out = call.out().beginObject().name(field).beginArray();
        names.forEach(name -> out.text(TopicArgumentReader.displayName(name)));
        out.endArray().name("count").number(names.size());
        out.name("cursor").any(cursor).endObject();
    }
}
