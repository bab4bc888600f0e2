package io.synap.server.data.stream.subscription;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.core.node.HistoryLoad;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.RoomIdentity;
import io.synap.server.data.stream.subscription.SubscriptionStartPosition.ResolvedStart;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The RPC with which a node reads partitions of another shard group for its subscribers. An instance answers it, and is
 * confined to the thread of its accessor.
 */
public final class RemotePartitionReader {
    private static final String READ = "read partitions";

    /** After a response has this size, its further reads are left for the next request. */
    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    /** How long loaded history stays pinned for a subscriber that does not poll again. */
    private static final long LOAD_KEPT_MILLIS = 2000;

    /** One read of a request. Equal reads of several subscriptions are sent once. */
    sealed interface Read {
        Bytes room();
    }

    /** Resolves the position at which a subscription begins. */
    record Open(Bytes room, SubscriptionStartPosition start) implements Read {}

    /** Reads a slice. */
    record Fetch(Bytes room, long epoch, long offset) implements Read {}

    /** The response to a read. */
    sealed interface Result {}

    record Opened(ResolvedStart start) implements Result {}

    /** @param slice for {@link RoomSliceReader#readFrom} */
    record Fetched(DataInputStream slice) implements Result {}

    /** ROOM_NOT_FOUND also if the room has another epoch. */
    record Failed(SynapException reason) implements Result {}

    private final StreamService rooms;
    private final RoomSliceReader reader;
    private final NativeByteString name = new NativeByteString();

    /** The loads of history for the next poll. Their timers remove them too. */
    private final Map<Fetch, HistoryLoad> loads = new ConcurrentHashMap<>();

    private RemotePartitionReader(ShardAccessor access) {
        // It appends no event.
        this.rooms = new StreamService(access, 0);
        this.reader = new RoomSliceReader(rooms);
    }

    /** Registers this group's RPC handler. */
    public static void serve(ShardGroupRpcClient rpcClient) {
        // The handler has one accessor, and its requests are serialized.
        Map<ShardAccessor, RemotePartitionReader> readers = new HashMap<>();
        rpcClient.onShards(
                READ,
                (access, shards, in, out) -> readers.computeIfAbsent(access, RemotePartitionReader::new)
                        .answer(shards, in, out));
    }

    /** Blocks. The results can lack the later reads, and those that wait for history. */
    static Map<Read, Result> ask(ScatterGather.Shards groups, List<Read> reads)
            throws IOException, InterruptedException {
        long shards = 0;
        for (Read each : reads) {
            shards |= 1L << HashSlots.shardOf(each.room().toArray());
        }
        byte[] request = ShardGroupRpcCodec.bytes(out -> {
            for (Read each : reads) {
                write(out, each);
            }
        });
        Map<Read, Result> results = new LinkedHashMap<>();
        for (DataInputStream in : groups.ask(READ, shards, request)) {
            while (in.available() > 0) {
                Read read = reads.get(in.readInt());
                results.put(read, result(read, in));
            }
        }
        return results;
    }

    private static void write(DataOutputStream out, Read read) throws IOException {
        ShardGroupRpcCodec.write(out, read.room().toArray());
        out.writeBoolean(read instanceof Open);
        switch (read) {
            case Open open -> open.start().writeTo(out);
            case Fetch fetch -> {
                out.writeLong(fetch.epoch());
                out.writeLong(fetch.offset());
            }
        }
    }

    private static Result result(Read read, DataInputStream in) throws IOException {
        String error = in.readUTF();
        if (!error.isEmpty()) {
            return new Failed(new SynapException(ErrorCode.valueOf(error), ShardGroupRpcCodec.text(in)));
        }
        DataInputStream body = new DataInputStream(new ByteArrayInputStream(ShardGroupRpcCodec.bytes(in)));
        return switch (read) {
            case Open open ->
                new Opened(new ResolvedStart(label(open.room(), body.readLong()), body.readLong(), body.readBoolean()));
            case Fetch ignored -> new Fetched(body);
        };
    }

    static RoomIdentity label(Bytes room, long epoch) {
        return new RoomIdentity(RoomIdentity.text(room.toArray()), epoch);
    }

    private void answer(long shards, DataInputStream in, DataOutputStream out) throws IOException {
        for (int index = 0; in.available() > 0 && out.size() < RESPONSE_BYTES_MAX; index++) {
            Bytes room = Bytes.of(ShardGroupRpcCodec.bytes(in));
            Read read = in.readBoolean()
                    ? new Open(room, SubscriptionStartPosition.readFrom(in))
                    : new Fetch(room, in.readLong(), in.readLong());
            if ((shards & 1L << HashSlots.shardOf(room.toArray())) != 0) {
                answer(index, read, out);
            }
        }
    }

    /** Writes nothing for a read that waits for history. The next poll has it again, and other reads go on. */
    private void answer(int index, Read read, DataOutputStream out) throws IOException {
        try {
            byte[] body = switch (read) {
                case Open open -> open(open);
                case Fetch fetch -> fetch(fetch);
            };
            if (body == null) {
                return;
            }
            out.writeInt(index);
            out.writeUTF("");
            ShardGroupRpcCodec.write(out, body);
        } catch (ShardNotServedException moved) {
            // The request is repeated at the next owner.
            throw moved;
        } catch (SynapException refused) {
            if (refused.code() == ErrorCode.HISTORY_UNAVAILABLE) {
                return;
            }
            out.writeInt(index);
            out.writeUTF(refused.code().name());
            ShardGroupRpcCodec.write(out, String.valueOf(refused.getMessage()));
        }
    }

    private byte[] open(Open read) throws IOException {
        StreamRoom room = rooms.open(name.set(read.room().toArray()));
        try {
            if (room == null) {
                throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
            }
            ResolvedStart start = read.start().in(room);
            return ShardGroupRpcCodec.bytes(out -> {
                out.writeLong(start.label().epoch());
                out.writeLong(start.offset());
                out.writeBoolean(start.recovered());
            });
        } finally {
            rooms.close();
        }
    }

    /** Null while sealed events are loaded. */
    private byte @Nullable [] fetch(Fetch read) throws IOException {
        HistoryLoad load = loads.get(read);
        if (load != null && !load.hasEnded()) {
            return null;
        }
        try {
            if (load == null) {
                readSlice(read);
            } else {
                loads.remove(read);
                rooms.access().historyReader().repeat(load, () -> readSlice(read));
            }
            return ShardGroupRpcCodec.bytes(reader::writeTo);
        } catch (HistoryMissException miss) {
            keep(read, miss.load());
            return null;
        } finally {
            reader.clear();
        }
    }

    private void readSlice(Fetch read) {
        RoomIdentity label = label(read.room(), read.epoch());
        if (!reader.read(read.room().toArray(), label, read.offset(), RoomSliceReader.SLICE_EVENTS)) {
            throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
        }
    }

    private void keep(Fetch read, HistoryLoad load) {
        loads.put(read, load);
        var _ = load.ended()
                .thenRunAsync(
                        () -> {
                            loads.remove(read, load);
                            load.close();
                        },
                        CompletableFuture.delayedExecutor(LOAD_KEPT_MILLIS, TimeUnit.MILLISECONDS));
    }
}
