package io.synap.server.data.topic.json;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.ExclusiveGroupState.MemberState;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.RequestedCharts;
import io.synap.server.core.metrics.ChartSubject;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.topic.ExclusiveGroupService;
import io.synap.server.data.topic.PartitionStats;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Writes exclusive groups as JSON. Stateless. */
final class ExclusiveGroupJsonWriter {
    private ExclusiveGroupJsonWriter() {}

    static String strategyName(Strategy strategy) {
        return strategy.name().toLowerCase(Locale.ROOT);
    }

    static ResultEncoder writeSource(ResultEncoder out, ExclusiveGroupState group) {
        return out.name(group.source() == Source.TOPIC ? "topic" : "room")
                .text(TopicArgumentReader.displayName(group.sourceName()));
    }

    static void writeAssignment(ResultEncoder out, ExclusiveGroupState group, MemberState member) {
        out.beginObject().name("member_id").text(TopicArgumentReader.displayName(member.id()));
        out.name("group_id").text(TopicArgumentReader.displayName(group.name()));
        writeSource(out, group).name("generation").number(group.generation());
        out.name("session_timeout_ms").number(member.sessionTimeoutMillis());
        writePartitions(out, member);
        // Only a member that rebalances cooperatively has an epoch, and revoked partitions to release.
        if (member.epoch() != 0) {
            out.name("member_epoch").number(member.epoch()).name("revoked").beginArray();
            member.revoked().forEach(out::number);
            out.endArray();
        }
        out.endObject();
    }

    private static void writePartitions(ResultEncoder out, MemberState member) {
        out.name("partitions").beginArray();
        member.partitions().forEach(out::number);
        out.endArray();
    }

    /** Writes the summary that a list contains. */
    static void writeSummary(ResultEncoder out, ExclusiveGroupState group) {
        out.beginObject().name("group_id").text(TopicArgumentReader.displayName(group.name()));
        writeSource(out, group).name("strategy").text(strategyName(group.strategy()));
        out.name("generation").number(group.generation());
        out.name("member_count").number(group.members().size());
        out.name("partition_count").number(group.partitions());
        out.endObject();
    }

    /** Writes a group's complete state. */
    static void writeStats(
            CommandCall call, ExclusiveGroupState group, ExclusiveGroupService groups, ShardAccessor access) {
        RequestedCharts charts = charts(call.arguments(), group, access);
        ResultEncoder out = call.out();
        out.beginObject().name("group_id").text(TopicArgumentReader.displayName(group.name()));
        writeMetrics(writeSource(out, group), group, groups, access);
        charts.writeTo(out).endObject();
    }

    static RequestedCharts charts(RequestParameters arguments, ExclusiveGroupState group, ShardAccessor access) {
        return RequestedCharts.of(
                arguments, access.charts(), ChartSubject.exclusiveGroup(BinaryNameEscaper.escape(group.name())));
    }

    /** Writes a group's complete state in the format that the room API uses for both shared and exclusive groups. */
    static void writeRoomGroup(
            ResultEncoder out,
            ExclusiveGroupState group,
            ExclusiveGroupService groups,
            ShardAccessor access,
            RequestedCharts charts) {
        out.beginObject().name("group").text(TopicArgumentReader.displayName(group.name()));
        writeSource(out, group).name("type").text("exclusive");
        writeMetrics(out, group, groups, access);
        charts.writeTo(out).endObject();
    }

    private static void writeMetrics(
            ResultEncoder out, ExclusiveGroupState group, ExclusiveGroupService groups, ShardAccessor access) {
        out.name("state").text(group.members().isEmpty() ? "Empty" : "Stable");
        out.name("strategy").text(strategyName(group.strategy()));
        out.name("session_timeout_ms").number(group.sessionTimeoutMillis());
        out.name("generation").number(group.generation());
        out.name("member_count").number(group.members().size());
        out.name("partition_count").number(group.partitions());
        out.name("committed_partitions")
                .number(group.committed().stream()
                        .filter(offset -> offset != ExclusiveGroupState.NONE)
                        .count());
        out.name("last_rebalance_secs")
                .any(group.generation() == 0 ? null : Math.max(0, access.now() - group.assignedMillis()) / 1000);
        out.name("created_at").number(access.toWall(group.createdMillis()));
        out.name("members").beginArray();
        for (MemberState member : group.members()) {
            out.beginObject().name("member_id").text(TopicArgumentReader.displayName(member.id()));
            out.name("session_timeout_ms").number(member.sessionTimeoutMillis());
            out.name("session_expires_at").number(access.toWall(member.sessionDeadline()));
            writePartitions(out, member);
            out.endObject();
        }
        out.endArray().name("partitions").beginArray();
        @Nullable String[] owners = owners(group);
        List<@Nullable PartitionStats> partitions = groups.findAllPartitionStats(group);
        long lag = 0;
        for (int partition = 0; partition < group.partitions(); partition++) {
            PartitionStats state = partitions.get(partition);
            long committed = group.committed().get(partition);
            lag += state == null ? 0 : state.lag(committed);
            out.beginObject().name("partition_id").number(partition);
            out.name("member_id").any(owners[partition]);
            writeOffset(out, committed, state);
            out.endObject();
        }
        out.endArray().name("lag").number(lag);
    }

    /** Returns the ID of each partition's member; null for an unassigned partition. */
    private static @Nullable String[] owners(ExclusiveGroupState group) {
        @Nullable String[] owners = new String[group.partitions()];
        for (MemberState member : group.members()) {
            member.partitions().forEach(partition -> owners[partition] = TopicArgumentReader.displayName(member.id()));
        }
        return owners;
    }

    /** Writes a committed offset and the partition's state, which is null when the partition's room was deleted. */
    static void writeOffset(ResultEncoder out, long committed, @Nullable PartitionStats partition) {
        out.name("offset").any(committed == ExclusiveGroupState.NONE ? null : committed);
        out.name("first_offset").any(partition == null ? null : partition.firstOffset());
        out.name("next_offset").any(partition == null ? null : partition.nextOffset());
        out.name("lag").any(partition == null ? null : partition.lag(committed));
    }

    static void writeOffsets(ResultEncoder out, List<PartitionOffset> offsets) {
        out.name("offsets").beginArray();
        for (PartitionOffset offset : offsets) {
            out.beginObject().name("partition_id").number(offset.partition());
            out.name("offset").number(offset.offset()).endObject();
        }
        out.endArray();
    }
}
