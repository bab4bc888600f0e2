package io.synap.server.control.admin;

import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Field;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.server.cluster.membership.ClusterAdmin;
import io.synap.server.cluster.rebalance.Rebalance;
import io.synap.server.cluster.sharding.ShardGroupAdmin;
import io.synap.server.cluster.sharding.ShardGroupStatus;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.value.ResultEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;

/** Handlers for cluster commands. Confined to one event loop. */
final class ClusterHandlers {
    private final ServerAdmin admin;

    ClusterHandlers(ServerAdmin admin) {
        this.admin = admin;
    }

    void register(CommandRegistry registry) {
        registry.add(ClusterDescriptors.CLUSTER_STATUS, this::status)
                .add(ClusterDescriptors.CLUSTER_DRAIN, this::drain)
                .add(ClusterDescriptors.CLUSTER_REMOVE, this::remove)
                .add(ClusterDescriptors.CLUSTER_GROUPS, this::groups)
                .add(ClusterDescriptors.CLUSTER_ADD_GROUP, this::addGroup)
                .add(ClusterDescriptors.CLUSTER_REMOVE_GROUP, this::removeGroup)
                .add(ClusterDescriptors.CLUSTER_MOVE, this::move)
                .add(ClusterDescriptors.CLUSTER_REBALANCE, this::rebalance)
                .add(
                        ClusterDescriptors.CLUSTER_REBALANCE_STATUS,
                        call -> answerRebalance(call, admin.cluster().rebalanceStatus()))
                .add(
                        ClusterDescriptors.CLUSTER_REBALANCE_CANCEL,
                        call -> answerRebalance(call, admin.cluster().cancelRebalance()))
                .add(ClusterDescriptors.CLUSTER_TAKE_OVER, this::takeOver);
    }

    /** Returns the leader and the status of each member. */
    private void status(CommandCall call) {
        ClusterAdmin cluster = admin.cluster();
        long asked = call.arguments().integer(ClusterDescriptors.GROUP, cluster.groupNumber());
        int group = Math.clamp(asked, -1, Integer.MAX_VALUE);
        call.await(cluster.status(group), status -> write(call.out(), cluster.self(), group, status));
    }

    /** Transfers the leadership. */
    private void drain(CommandCall call) {
        String member = call.payload().textOrNull(ClusterDescriptors.NODE);
        String successor = call.payload().textOrNull(ClusterDescriptors.TO);
        answer(call, admin.cluster().drain(member, successor, call.clientId()));
    }

    /** Removes a member. */
    private void remove(CommandCall call) {
        String member = call.payload().text(ClusterDescriptors.NODE);
        answer(call, admin.cluster().remove(member, call.clientId()));
    }

    /** Answers the groups, each with its shards. */
    private void groups(CommandCall call) {
        call.await(admin.cluster().groups(), groups -> {
            call.out().beginObject().name("groups").beginArray();
            groups.forEach(each -> write(call.out(), each));
            call.out().endArray().endObject();
        });
    }

    private void addGroup(CommandCall call) {
        String members = call.payload().text(ClusterDescriptors.NODES);
        call.await(
                admin.cluster().addGroup(members),
                number -> call.out().beginObject().name("group").number(number).endObject());
    }

    private void removeGroup(CommandCall call) {
        int group = small(call, "group");
        answer(call, admin.cluster().removeGroup(group));
    }

    /** Answers when the shard has moved. */
    private void move(CommandCall call) {
        int shard = small(call, "shard");
        int group = small(call, "group");
        answer(call, admin.cluster().move(shard, group));
    }

    private void takeOver(CommandCall call) {
        call.await(
                startTakeOver(call),
                count -> call.out().beginObject().name("shards").number(count).endObject());
    }

    /** Starts the mode that the fields select. The result is a number of shards. */
    private CompletionStage<Integer> startTakeOver(CommandCall call) {
        int group = small(call, "group");
        List<Integer> lost = groupNumbers(call, ClusterDescriptors.LOST);
        List<Integer> down = groupNumbers(call, ClusterDescriptors.DOWN);
        if (!lost.isEmpty() && !down.isEmpty()) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "lost and down exclude each other; name all as down until those return");
        }
        if (call.payload().flag(ClusterDescriptors.DISCARD.name())) {
            if (!lost.isEmpty() || !down.isEmpty()) {
                throw new SynapException(ErrorCode.INVALID_ARGUMENT, "discard and a list of groups exclude each other");
            }
            return admin.cluster().discard(group);
        }
        if (!down.isEmpty()) {
            return admin.cluster().stopWaiting(group, down);
        }
        return admin.cluster().takeOver(group, lost);
    }

    private void rebalance(CommandCall call) {
        List<Integer> without = groupNumbers(call, ClusterDescriptors.WITHOUT);
        boolean isDryRun = call.payload().flag(ClusterDescriptors.DRY_RUN.name());
        answerRebalance(call, admin.cluster().rebalance(without, isDryRun));
    }

    private static void answerRebalance(CommandCall call, CompletionStage<Rebalance> rebalance) {
        call.await(rebalance, result -> RebalanceResultWriter.write(call.out(), result));
    }

    /** An element that is no number counts as 0, which is no group. */
    private static List<Integer> groupNumbers(CommandCall call, Field field) {
        List<Integer> numbers = new ArrayList<>();
        if (call.payload().find(field) != null) {
            call.payload()
                    .array(field, HashSlots.SHARDS)
                    .forEach(each ->
                            numbers.add(each.isBoolean() ? 0 : Math.clamp(each.asLong(), 0, Integer.MAX_VALUE)));
        }
        return numbers;
    }

    private static int small(CommandCall call, String field) {
        return Math.clamp(call.payload().integer(field), -1, Integer.MAX_VALUE);
    }

    private static void write(ResultEncoder out, ShardGroupAdmin.GroupOverview group) {
        ShardGroupStatus state = group.state();
        out.beginObject().name("group").number(group.number());
        out.name("leader").text(state == null ? "" : state.leader().name());
        out.name("members").beginArray();
        group.members().forEach(each -> out.text(each.toString()));
        out.endArray();
        writeShards(out.name("shards"), group.shards());
        if (state != null) {
            writeShards(out.name("leaving"), state.leaving());
            out.name("keys").number(state.keys());
            out.name("used_bytes").number(state.usedBytes());
            out.name("feature_level").number(state.featureLevel());
        }
        out.endObject();
    }

    private static void writeShards(ResultEncoder out, long shards) {
        out.beginArray();
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            out.number(Long.numberOfTrailingZeros(rest));
        }
        out.endArray();
    }

    private static void answer(CommandCall call, CompletionStage<Boolean> done) {
        call.await(
                done,
                changed ->
                        call.out().beginObject().name("changed").flag(changed).endObject());
    }

    private static void write(ResultEncoder out, String self, int group, ClusterAdmin.Overview overview) {
        ClusterStatus status = overview.status();
        out.beginObject().name("node").text(self);
        out.name("group").number(group);
        out.name("leader").text(status.leader());
        out.name("term").number(status.term());
        out.name("feature_level").number(overview.featureLevel());
        out.name("members").beginArray();
        for (ClusterStatus.MemberProgress each : status.members()) {
            out.beginObject().name("name").text(each.member().name());
            out.name("address").text(each.member().address());
            out.name("role").text(each.role().name().toLowerCase(Locale.ROOT));
            out.name("answers").flag(each.reachable());
            if (each.lag() >= 0) {
                out.name("behind").number(each.lag());
            }
            MemberCapabilities capabilities =
                    overview.capabilities().get(each.member().name());
            if (capabilities != null) {
                out.name("version").text(capabilities.version());
                out.name("understands").number(capabilities.levelMax());
                out.name("other_limits").beginArray();
                overview.differences(each.member().name()).forEach(out::text);
                out.endArray();
            }
            MemberStatus response = overview.responses().get(each.member().name());
            if (response != null) {
                out.name("http_port").number(response.clients().http());
                response.connections().ifPresent(open -> out.name("connections").number(open));
            }
            out.endObject();
        }
        out.endArray().endObject();
    }
}
