package io.synap.server.cluster.rebalance;

import io.synap.server.cluster.rebalance.RebalancePlan.GroupShare;
import io.synap.server.cluster.rebalance.RebalancePlan.Move;
import io.synap.server.cluster.rebalance.RebalancePlan.MoveState;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Encodes a {@link Rebalance} for its system record and for RPCs. Stateless. Readers ignore further fields at the end. */
final class RebalanceCodec {
    private interface Reader<T> {
        T read() throws IOException;
    }

    private interface Writer<T> {
        void write(T element) throws IOException;
    }

    private RebalanceCodec() {}

    static void write(DataOutputStream out, Rebalance rebalance) throws IOException {
        out.writeLong(rebalance.id());
        out.writeUTF(rebalance.state().name());
        out.writeBoolean(rebalance.isAutomatic());
        writeNumbers(out, rebalance.groups());
        writeNumbers(out, rebalance.without());
        writeList(out, rebalance.plan().moves(), move -> {
            out.writeInt(move.shard());
            out.writeInt(move.from());
            out.writeInt(move.to());
            out.writeLong(move.bytes());
            out.writeUTF(move.state().name());
            ShardGroupRpcCodec.write(out, move.reason());
        });
        writeList(out, rebalance.plan().shares(), share -> {
            out.writeInt(share.group());
            out.writeInt(share.shards());
            out.writeLong(share.bytes());
            out.writeInt(share.plannedShards());
            out.writeLong(share.plannedBytes());
        });
        writeList(out, rebalance.plan().obstacles(), out::writeUTF);
        ShardGroupRpcCodec.write(out, rebalance.waitsFor());
        for (Move move : rebalance.plan().moves()) {
            out.writeLong(move.diskBytes());
        }
        for (GroupShare share : rebalance.plan().shares()) {
            out.writeLong(share.diskBytes());
            out.writeLong(share.plannedDiskBytes());
        }
    }

    static Rebalance read(DataInputStream in) throws IOException {
        Rebalance rebalance = new Rebalance(
                in.readLong(),
                Rebalance.State.valueOf(in.readUTF()),
                in.readBoolean(),
                readNumbers(in),
                readNumbers(in),
                new RebalancePlan(
                        readList(in, () -> readMove(in)),
                        readList(in, () -> readShare(in)),
                        readList(in, () -> in.readUTF())),
                ShardGroupRpcCodec.readString(in));
        // The encoding of a version without history files ends here, before the disk sizes.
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
                ShardGroupRpcCodec.readString(in),
                0);
    }

    private static GroupShare readShare(DataInputStream in) throws IOException {
        return new GroupShare(in.readInt(), in.readInt(), in.readLong(), in.readInt(), in.readLong(), 0, 0);
    }

    static void writeNumbers(DataOutputStream out, List<Integer> numbers) throws IOException {
        writeList(out, numbers, out::writeInt);
    }

    static List<Integer> readNumbers(DataInputStream in) throws IOException {
        return readList(in, in::readInt);
    }

    private static <T> void writeList(DataOutputStream out, List<T> elements, Writer<T> writer) throws IOException {
        out.writeInt(elements.size());
        for (T element : elements) {
            writer.write(element);
        }
    }

    private static <T> List<T> readList(DataInputStream in, Reader<T> reader) throws IOException {
        List<T> elements = new ArrayList<>();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            elements.add(reader.read());
        }
        return List.copyOf(elements);
    }
}
