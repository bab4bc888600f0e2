package io.synap.server.cluster.rebalance;

import static io.synap.server.core.rpc.RpcCodec.INT32;
import static io.synap.server.core.rpc.RpcCodec.SHORT_STRING;
import static io.synap.server.core.rpc.RpcCodec.STRING;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.server.cluster.rebalance.RebalancePlan.GroupShare;
import io.synap.server.cluster.rebalance.RebalancePlan.Move;
import io.synap.server.cluster.rebalance.RebalancePlan.MoveState;
import io.synap.server.core.rpc.RpcCodec;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Encodes a {@link Rebalance} for its system record and for RPCs. Stateless. Readers ignore further fields at the end. */
final class RebalanceCodec {
    static final RpcCodec<Rebalance> REBALANCE = RpcCodec.of(RebalanceCodec::write, RebalanceCodec::read);

    private static final RpcCodec<List<Integer>> GROUPS = INT32.list();
    private static final RpcCodec<RebalancePlan> PLAN_WITHOUT_DISK_BYTES = fields(
            RebalancePlan.class,
            RpcCodec.of(RebalanceCodec::writeMove, RebalanceCodec::readMove).list(),
            RpcCodec.of(RebalanceCodec::writeShare, RebalanceCodec::readShare).list(),
            SHORT_STRING.list());

    private RebalanceCodec() {}

    private static void write(DataOutputStream out, Rebalance rebalance) throws IOException {
        out.writeLong(rebalance.id());
        out.writeUTF(rebalance.state().name());
        out.writeBoolean(rebalance.isAutomatic());
        GROUPS.write(out, rebalance.groups());
        GROUPS.write(out, rebalance.without());
        PLAN_WITHOUT_DISK_BYTES.write(out, rebalance.plan());
        STRING.write(out, rebalance.waitsFor());
        for (Move move : rebalance.plan().moves()) {
            out.writeLong(move.diskBytes());
        }
        for (GroupShare share : rebalance.plan().shares()) {
            out.writeLong(share.diskBytes());
            out.writeLong(share.plannedDiskBytes());
        }
    }

    private static Rebalance read(DataInputStream in) throws IOException {
        Rebalance rebalance = new Rebalance(
                in.readLong(),
                Rebalance.State.valueOf(in.readUTF()),
                in.readBoolean(),
                GROUPS.read(in),
                GROUPS.read(in),
                PLAN_WITHOUT_DISK_BYTES.read(in),
                STRING.read(in));
        // A record that a version without history files has stored ends here, before the disk sizes.
        return in.available() == 0
                ? rebalance
                : rebalance.withPlan(withDiskBytes(rebalance.plan(), in)).waitingFor(rebalance.waitsFor());
    }

    private static RebalancePlan withDiskBytes(RebalancePlan plan, DataInputStream in) throws IOException {
        List<Move> moves = new ArrayList<>();
        for (Move move : plan.moves()) {
            moves.add(new Move(
                    move.shard(), move.from(), move.to(), move.bytes(), move.state(), move.reason(), in.readLong()));
        }
        List<GroupShare> shares = new ArrayList<>();
        for (GroupShare share : plan.shares()) {
            shares.add(new GroupShare(
                    share.group(),
                    share.shards(),
                    share.bytes(),
                    share.plannedShards(),
                    share.plannedBytes(),
                    in.readLong(),
                    in.readLong()));
        }
        return new RebalancePlan(List.copyOf(moves), List.copyOf(shares), plan.obstacles());
    }

    private static Move readMove(DataInputStream in) throws IOException {
        return new Move(
                in.readInt(),
                in.readInt(),
                in.readInt(),
                in.readLong(),
                MoveState.valueOf(in.readUTF()),
                STRING.read(in),
                0);
    }

    private static GroupShare readShare(DataInputStream in) throws IOException {
        return new GroupShare(in.readInt(), in.readInt(), in.readLong(), in.readInt(), in.readLong(), 0, 0);
    }

    private static void writeMove(DataOutputStream out, Move move) throws IOException {
        out.writeInt(move.shard());
        out.writeInt(move.from());
        out.writeInt(move.to());
        out.writeLong(move.bytes());
        out.writeUTF(move.state().name());
        STRING.write(out, move.reason());
    }

    private static void writeShare(DataOutputStream out, GroupShare share) throws IOException {
        out.writeInt(share.group());
        out.writeInt(share.shards());
        out.writeLong(share.bytes());
        out.writeInt(share.plannedShards());
        out.writeLong(share.plannedBytes());
    }
}
