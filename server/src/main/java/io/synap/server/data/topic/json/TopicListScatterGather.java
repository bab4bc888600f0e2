package io.synap.server.data.topic.json;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.operation.Bytes;
import io.synap.server.control.listing.ScatterGatherListing;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The lists of topics and of their groups, for a cluster with several shard groups. Stateless. */
public final class TopicListScatterGather {
    public static final ScatterGatherListing TOPICS = new ScatterGatherListing(
            "list topics", (shard, after, most) -> shard.topics().topicNames(after, most), (access, name, out) -> {
                TopicState topic = access.openShard().topics().topic(name.address(), name.length());
                if (topic == null) {
                    return null;
                }
                line(out, topic, access);
                return Bytes.EMPTY;
            });

    public static final ScatterGatherListing GROUPS = new ScatterGatherListing(
            "list consumer groups",
            (shard, after, most) -> shard.topics().groupNames(after, most),
            (access, name, out) -> {
                ExclusiveGroupState group = access.openShard().topics().group(name.address(), name.length());
                if (group == null) {
                    return null;
                }
                ExclusiveGroupJsonWriter.line(out, group);
                return group.sourceName();
            });

    private TopicListScatterGather() {}

    static void line(ResultEncoder out, TopicState topic, ShardAccessor access) {
        out.beginObject().name("topic").text(TopicArgumentReader.shown(topic.name()));
        out.name("num_partitions").number(topic.partitions());
        out.name("created_at").number(access.toWall(topic.createdMillis()));
        out.endObject();
    }

    /** Answers with the names of a page as this field. */
    static void names(CommandCall call, String field, List<Bytes> names, @Nullable String cursor) {
        ResultEncoder out = call.out().beginObject().name(field).beginArray();
        names.forEach(name -> out.text(TopicArgumentReader.shown(name)));
        out.endArray().name("count").number(names.size());
        out.name("cursor").any(cursor).endObject();
    }
}
