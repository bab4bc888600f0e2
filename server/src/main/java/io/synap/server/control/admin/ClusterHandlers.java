package io.synap.server.control.admin;

import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Field;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.raft.ClusterStatus;
import io.synap.replication.raft.FullSyncProgress;
import io.synap.replication.raft.MemberCapabilities;
import io.synap.replication.raft.MemberStatus;
import io.synap.server.cluster.membership.ClusterAdmin;
import io.synap.server.cluster.rebalance.Rebalance;
import io.synap.server.cluster.sharding.ShardGroupAdmin;
import io.synap.server.cluster.sharding.ShardGroupStatus;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.value.ResultEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;

/** Handlers for cluster commands. Confined to one event loop. */
final class ClusterHandlers {
    private final ServerAdmin admin;

    ClusterHandlers(ServerAdmin admin) {
        this.admin = admin;
    }

    void register(CommandRegistry registry) {
        registry.add(ClusterDescriptors.CLUSTER_STATUS, this::status)
                .add(ClusterDescriptors.CLUSTER_DRAIN, this::drainLeadership)
                .add(ClusterDescriptors.CLUSTER_REMOVE, this::removeMember)
                .add(ClusterDescriptors.CLUSTER_CORRECT_CLOCK, this::correctClock)
                .add(ClusterDescriptors.CLUSTER_GROUPS, this::listGroups)
                .add(ClusterDescriptors.CLUSTER_ADD_GROUP, this::addGroup)
                .add(ClusterDescriptors.CLUSTER_REMOVE_GROUP, this::removeGroup)
                .add(ClusterDescriptors.CLUSTER_MOVE, this::migrateShard)
                .add(ClusterDescriptors.CLUSTER_REBALANCE, this::rebalance)
                .add(
                        ClusterDescriptors.CLUSTER_REBALANCE_STATUS,
                        call -> respondWithRebalance(call, admin.cluster().rebalanceStatus()))
                .add(
                        ClusterDescriptors.CLUSTER_REBALANCE_CANCEL,
                        call -> respondWithRebalance(call, admin.cluster().cancelRebalance()))
                .add(ClusterDescriptors.CLUSTER_TAKE_OVER, this::takeOver);
    }

    /** Returns the leader and the status of each member. */
    private void status(CommandCall call) {
        ClusterAdmin cluster = admin.cluster();
        long requestedGroup = call.arguments().integer(ClusterDescriptors.GROUP, cluster.groupNumber());
        // Clamp instead of casting, so that an out-of-range group number stays invalid.
        int group = Math.clamp(requestedGroup, -1, Integer.MAX_VALUE);
        call.await(cluster.fetchOverview(group), status -> writeStatus(call.out(), cluster.self(), group, status));
    }

    /** Transfers the leadership. */
    private void drainLeadership(CommandCall call) {
        String member = call.payload().textOrNull(ClusterDescriptors.NODE);
        String successor = call.payload().textOrNull(ClusterDescriptors.SUCCESSOR);
        respondChanged(call, admin.cluster().drainLeadership(member, successor, call.clientId()));
    }

    /** Removes a member. */
    private void removeMember(CommandCall call) {
        String member = call.payload().text(ClusterDescriptors.NODE);
        respondChanged(call, admin.cluster().removeMember(member, call.clientId()));
    }

    private void correctClock(CommandCall call) {
        OptionalInt group = call.payload().find(ClusterDescriptors.GROUP) == null
                ? OptionalInt.empty()
                : OptionalInt.of(clampedIntArgument(call, "group"));
        boolean isDryRun = call.payload().flag(ClusterDescriptors.DRY_RUN.name());
        call.await(admin.cluster().correctClock(group, isDryRun), steps -> {
            ResultEncoder out = call.out();
            boolean changed = !isDryRun && steps.values().stream().anyMatch(millis -> millis != 0);
            out.beginObject().name("changed").flag(changed);
            out.name("groups").beginArray();
            steps.forEach((number, millis) -> {
                out.beginObject().name("group").number(number);
                out.name("step_ms").number(millis).endObject();
            });
            out.endArray().endObject();
        });
    }

    /** Lists the shard groups with their shards. */
    private void listGroups(CommandCall call) {
        call.await(admin.cluster().fetchGroupOverviews(), groups -> {
            call.out().beginObject().name("groups").beginArray();
            groups.forEach(group -> writeGroup(call.out(), group));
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
        int group = clampedIntArgument(call, "group");
        respondChanged(call, admin.cluster().removeGroup(group));
    }

    /** Migrates a shard, and responds when the migration is complete. */
    private void migrateShard(CommandCall call) {
        int shard = clampedIntArgument(call, "shard");
        int group = clampedIntArgument(call, "group");
        respondChanged(call, admin.cluster().migrateShard(shard, group));
    }

    private void takeOver(CommandCall call) {
        call.await(
                startGroupLossRecovery(call),
                count -> call.out().beginObject().name("shards").number(count).endObject());
    }

    /**
     * Starts the recovery from the loss of a shard group, and completes with the number of affected shards. By default
     * the group takes over unowned shards without their data. With {@code discard} it drops its copies of shards that
     * others have taken over; with {@code down} it stops waiting for the listed groups.
     */
    private CompletionStage<Integer> startGroupLossRecovery(CommandCall call) {
        int group = clampedIntArgument(call, "group");
        List<Integer> lostGroups = groupNumbers(call, ClusterDescriptors.LOST_GROUPS);
        List<Integer> unavailableGroups = groupNumbers(call, ClusterDescriptors.DOWN_GROUPS);
        if (!lostGroups.isEmpty() && !unavailableGroups.isEmpty()) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "lost and down exclude each other; list all unreachable groups in down until the groups that are"
                            + " only down are back");
        }
        if (call.payload().flag(ClusterDescriptors.DISCARD.name())) {
            if (!lostGroups.isEmpty() || !unavailableGroups.isEmpty()) {
                throw new SynapException(ErrorCode.INVALID_ARGUMENT, "discard and a list of groups exclude each other");
            }
            return admin.cluster().discardSupersededShards(group);
        }
        if (!unavailableGroups.isEmpty()) {
            return admin.cluster().stopWaitingForGroups(group, unavailableGroups);
        }
        return admin.cluster().takeOverOrphanedShards(group, lostGroups);
    }

    private void rebalance(CommandCall call) {
        List<Integer> groupsToDrain = groupNumbers(call, ClusterDescriptors.GROUPS_TO_DRAIN);
        boolean isDryRun = call.payload().flag(ClusterDescriptors.DRY_RUN.name());
        respondWithRebalance(call, admin.cluster().rebalance(groupsToDrain, isDryRun));
    }

    private static void respondWithRebalance(CommandCall call, CompletionStage<Rebalance> rebalance) {
        call.await(rebalance, result -> RebalanceResultWriter.write(call.out(), result));
    }

    /** Reads a list of group numbers. An element that is not a number becomes 0, which matches no group. */
    private static List<Integer> groupNumbers(CommandCall call, Field field) {
        List<Integer> numbers = new ArrayList<>();
        if (call.payload().find(field) != null) {
            call.payload()
                    .array(field, HashSlots.SHARDS)
                    .forEach(element ->
                            numbers.add(element.isBoolean() ? 0 : Math.clamp(element.asLong(), 0, Integer.MAX_VALUE)));
        }
        return numbers;
    }

    /**
     * Reads a shard or group number. Clamping keeps an out-of-range value invalid, whereas a cast could wrap it to a
     * valid number.
     */
    private static int clampedIntArgument(CommandCall call, String field) {
        return Math.clamp(call.payload().integer(field), -1, Integer.MAX_VALUE);
    }

    private static void writeGroup(ResultEncoder out, ShardGroupAdmin.GroupOverview group) {
        ShardGroupStatus status = group.state();
        out.beginObject().name("group").number(group.number());
        out.name("leader").text(status == null ? "" : status.leader().name());
        out.name("members").beginArray();
        group.members().forEach(member -> out.text(member.toString()));
        out.endArray();
        writeShards(out.name("shards"), group.shards());
        if (status != null) {
            // The key "leaving" lists the shards that are migrating to another group.
            writeShards(out.name("leaving"), status.leaving());
            out.name("keys").number(status.keys());
            out.name("used_bytes").number(status.usedBytes());
            out.name("feature_level").number(status.featureLevel());
        }
        out.endObject();
    }

    /** Writes the shard numbers of a bit mask as an array. */
    private static void writeShards(ResultEncoder out, long shards) {
        out.beginArray();
        for (long remaining = shards; remaining != 0; remaining &= remaining - 1) {
            out.number(Long.numberOfTrailingZeros(remaining));
        }
        out.endArray();
    }

    private static void respondChanged(CommandCall call, CompletionStage<Boolean> result) {
        call.await(
                result,
                changed ->
                        call.out().beginObject().name("changed").flag(changed).endObject());
    }

    private static void writeStatus(ResultEncoder out, String self, int group, ClusterAdmin.Overview overview) {
        ClusterStatus status = overview.status();
        out.beginObject().name("node").text(self);
        out.name("group").number(group);
        out.name("leader").text(status.leader());
        out.name("term").number(status.term());
        out.name("feature_level").number(overview.featureLevel());
        out.name("members").beginArray();
        for (ClusterStatus.MemberProgress progress : status.members()) {
            out.beginObject().name("name").text(progress.member().name());
            out.name("address").text(progress.member().address());
            out.name("role").text(progress.role().name().toLowerCase(Locale.ROOT));
            out.name("answers").flag(progress.reachable());
            // The key "behind" is the lag in Raft log entries. A negative lag is unknown, and is omitted.
            if (progress.lag() >= 0) {
                out.name("behind").number(progress.lag());
            }
            MemberCapabilities capabilities =
                    overview.capabilities().get(progress.member().name());
            if (capabilities != null) {
                out.name("version").text(capabilities.version());
                // Report the highest data format level that the member supports, and its limits that differ from the
                // leader's.
                out.name("understands").number(capabilities.levelMax());
                out.name("other_limits").beginArray();
                overview.limitsDifferingFromLeader(progress.member().name()).forEach(out::text);
                out.endArray();
            }
            MemberStatus response = overview.responses().get(progress.member().name());
            if (response != null) {
                out.name("http_port").number(response.clients().http());
                LeaderTracker.Server.of(progress.member(), response)
                        .advertisedIfDifferent()
                        .ifPresent(address -> out.name("advertised_http").text(address.http()));
                response.connections()
                        .ifPresent(count -> out.name("connections").number(count));
            }
            FullSyncProgress fullSync =
                    overview.fullSyncs().get(progress.member().name());
            if (fullSync != null) {
                writeFullSync(out.name("full_sync"), fullSync);
            }
            out.endObject();
        }
        out.endArray().endObject();
    }

    private static void writeFullSync(ResultEncoder out, FullSyncProgress progress) {
        out.beginObject().name("stage").text(progress.stage().name().toLowerCase(Locale.ROOT));
        if (progress.copyBytes() > 0) {
            out.name("copied_bytes").number(progress.copiedBytes());
            out.name("copy_bytes").number(progress.copyBytes());
        }
        out.endObject();
    }
}
