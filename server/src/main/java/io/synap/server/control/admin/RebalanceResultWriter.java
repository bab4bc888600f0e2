package io.synap.server.control.admin;

import io.synap.server.cluster.rebalance.Rebalance;
import io.synap.server.cluster.rebalance.RebalancePlan;
import io.synap.server.cluster.rebalance.RebalancePlan.GroupShare;
import io.synap.server.cluster.rebalance.RebalancePlan.Move;
import io.synap.server.cluster.rebalance.RebalancePlan.MoveState;
import io.synap.server.core.value.ResultEncoder;
import java.util.Locale;

/** Writes a rebalance as the result of a command. Stateless. */
final class RebalanceResultWriter {
    private RebalanceResultWriter() {}

    static void write(ResultEncoder out, Rebalance rebalance) {
        RebalancePlan plan = rebalance.plan();
        out.beginObject().name("id").number(rebalance.id());
        out.name("state").text(rebalance.state().name().toLowerCase(Locale.ROOT));
        out.name("automatic").flag(rebalance.isAutomatic());
        out.name("even").flag(rebalance.isEven());
        out.name("moved").number(plan.moves(MoveState.DONE).size());
        out.name("moved_bytes").number(plan.bytes(MoveState.DONE));
        out.name("moved_disk_bytes").number(plan.diskBytes(MoveState.DONE));
        out.name("pending").number(plan.moves(MoveState.PENDING).size());
        out.name("pending_bytes").number(plan.bytes(MoveState.PENDING));
        out.name("pending_disk_bytes").number(plan.diskBytes(MoveState.PENDING));
        out.name("waits_for").text(rebalance.waitsFor());
        out.name("without").beginArray();
        for (int group : rebalance.without()) {
            out.number(group);
        }
        out.endArray().name("obstacles").beginArray();
        plan.obstacles().forEach(out::text);
        out.endArray().name("groups").beginArray();
        plan.shares().forEach(share -> write(out, share));
        out.endArray().name("moves").beginArray();
        plan.moves().forEach(move -> write(out, move));
        out.endArray().endObject();
    }

    private static void write(ResultEncoder out, GroupShare share) {
        out.beginObject().name("group").number(share.group());
        out.name("shards").number(share.shards());
        out.name("bytes").number(share.bytes());
        out.name("planned_shards").number(share.plannedShards());
        out.name("planned_bytes").number(share.plannedBytes());
        out.name("disk_bytes").number(share.diskBytes());
        out.name("planned_disk_bytes").number(share.plannedDiskBytes());
        out.endObject();
    }

    private static void write(ResultEncoder out, Move move) {
        out.beginObject().name("shard").number(move.shard());
        out.name("from").number(move.from());
        out.name("to").number(move.to());
        out.name("bytes").number(move.bytes());
        out.name("disk_bytes").number(move.diskBytes());
        out.name("state").text(move.state().name().toLowerCase(Locale.ROOT));
        if (move.state() == MoveState.FAILED) {
            out.name("reason").text(move.reason());
        }
        out.endObject();
    }
}
