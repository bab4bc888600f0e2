package io.synap.server.call.topic;

import io.synap.engine.topic.GroupState;
import io.synap.engine.topic.TopicState;
import io.synap.protocol.operation.Bytes;
import io.synap.server.call.CommandCall;
import io.synap.server.call.NameList;
import io.synap.server.node.Access;
import io.synap.server.value.ValueOutput;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The lists of topics and of their groups, for a cluster with several shard groups. Stateless. */
public final class TopicLists {
    public static final NameList TOPICS = new NameList(
            "list topics", (shard, after, most) -> shard.topics().topicNames(after, most), (access, name, out) -> {
                TopicState topic = access.openShard().topics().topic(name.address(), name.length());
                if (topic == null) {
                    return null;
                }
                line(out, topic, access);
                return Bytes.EMPTY;
            });

    public static final NameList GROUPS = new NameList(
            "list consumer groups",
            (shard, after, most) -> shard.topics().groupNames(after, most),
            (access, name, out) -> {
                GroupState group = access.openShard().topics().group(name.address(), name.length());
                if (group == null) {
                    return null;
                }
                GroupJson.line(out, group);
                return group.sourceName();
            });

    private TopicLists() {}

    static void line(ValueOutput out, TopicState topic, Access access) {
        out.beginObject().name("topic").text(TopicStore.shown(topic.name()));
        out.name("num_partitions").number(topic.partitions());
        out.name("created_at").number(access.toWall(topic.createdMillis()));
        out.endObject();
    }

    /** Answers with the names of a page as this field. */
    static void names(CommandCall call, String field, List<Bytes> names, @Nullable String cursor) {
        ValueOutput out = call.out().beginObject().name(field).beginArray();
        names.forEach(name -> out.text(TopicStore.shown(name)));
        out.endArray().name("count").number(names.size());
        out.name("cursor").any(cursor).endObject();
    }
}
