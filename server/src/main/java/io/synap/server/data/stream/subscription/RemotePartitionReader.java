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
 * The RPC with which a node reads topic partitions of another shard group for its subscribers. Each partition is a room
 * (a stream), and a slice is a batch of its events. Old events, called history or sealed events, are loaded from disk
 * asynchronously. {@link #call} is the client side. An instance is the server side, and is confined to the thread of
 * its accessor.
 *
 * <p>The response has one entry per completed read: its index in the request, an error code (empty on success), and the
 * result or the error message.
 */
public final class RemotePartitionReader {
    private static final String READ_RPC = "read partitions";

    /** Once a response has this size, the remaining reads are left for the next request. */
    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    /** The idle timeout after which loaded history is unpinned if its subscriber does not poll again. */
    private static final long LOAD_RETENTION_MILLIS = 2000;

    /** One read of a request. Equal reads of several subscriptions are sent once. */
    sealed interface Read {
        Bytes room();
    }

    /** Resolves the position at which a subscription begins. */
    record Open(Bytes room, SubscriptionStartPosition start) implements Read {}

    /**
     * Reads a slice from an offset on.
     *
     * @param epoch distinguishes the room from deleted rooms with the same name
     */
    record Fetch(Bytes room, long epoch, long offset) implements Read {}

    /** The response to a read. */
    sealed interface Result {}

    record Opened(ResolvedStart start) implements Result {}

    /**
     * The result of a {@link Fetch}.
     *
     * @param slice the serialized slice, to be read with {@link RoomSliceReader#readFrom}
     */
    record Fetched(DataInputStream slice) implements Result {}

    /** A failed read. A room that was recreated with another epoch is reported as ROOM_NOT_FOUND. */
    record Failed(SynapException reason) implements Result {}

    private final StreamService streamService;
    private final RoomSliceReader reader;
    private final NativeByteString name = new NativeByteString();

    /**
     * The history loads that are kept for the next poll. The map is concurrent because expiry timers also remove
     * entries.
     */
    private final Map<Fetch, HistoryLoad> loads = new ConcurrentHashMap<>();

    private RemotePartitionReader(ShardAccessor access) {
        // The event size limit is 0 because this service only reads.
        this.streamService = new StreamService(access, 0);
        this.reader = new RoomSliceReader(streamService);
    }

    /** Registers this group's RPC handler. */
    public static void serve(ShardGroupRpcClient rpcClient) {
        // The handler has one accessor, and its requests are serialized.
        Map<ShardAccessor, RemotePartitionReader> readers = new HashMap<>();
        rpcClient.registerShardHandler(
                READ_RPC,
                (access, shardMask, in, out) -> readers.computeIfAbsent(access, RemotePartitionReader::new)
                        .respond(shardMask, in, out));
    }

    /**
     * Sends the reads and blocks for the results. A read has no result if the response was full, or if its history is
     * still loading.
     */
    static Map<Read, Result> call(ScatterGather.Shards groups, List<Read> reads)
            throws IOException, InterruptedException {
        long shardMask = 0;
        for (Read read : reads) {
            shardMask |= 1L << HashSlots.shardOf(read.room().toArray());
        }
        byte[] request = ShardGroupRpcCodec.encode(out -> {
            for (Read read : reads) {
                write(out, read);
            }
        });
        Map<Read, Result> results = new LinkedHashMap<>();
        for (DataInputStream in : groups.query(READ_RPC, shardMask, request)) {
            while (in.available() > 0) {
                Read read = reads.get(in.readInt());
                results.put(read, readResult(read, in));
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

    private static Result readResult(Read read, DataInputStream in) throws IOException {
        String error = in.readUTF();
        if (!error.isEmpty()) {
            return new Failed(new SynapException(ErrorCode.valueOf(error), ShardGroupRpcCodec.readString(in)));
        }
        DataInputStream body = new DataInputStream(new ByteArrayInputStream(ShardGroupRpcCodec.readBytes(in)));
        return switch (read) {
            case Open open ->
                new Opened(
                        new ResolvedStart(identity(open.room(), body.readLong()), body.readLong(), body.readBoolean()));
            case Fetch ignored -> new Fetched(body);
        };
    }

    static RoomIdentity identity(Bytes room, long epoch) {
        return new RoomIdentity(RoomIdentity.text(room.toArray()), epoch);
    }

    private void respond(long shardMask, DataInputStream in, DataOutputStream out) throws IOException {
        for (int index = 0; in.available() > 0 && out.size() < RESPONSE_BYTES_MAX; index++) {
            Bytes room = Bytes.of(ShardGroupRpcCodec.readBytes(in));
            Read read = in.readBoolean()
                    ? new Open(room, SubscriptionStartPosition.readFrom(in))
                    : new Fetch(room, in.readLong(), in.readLong());
            if ((shardMask & 1L << HashSlots.shardOf(room.toArray())) != 0) {
                writeReadResult(index, read, out);
            }
        }
    }

    /**
     * Writes the result of one read, or nothing if its history is still loading. The next poll retries it, so other
     * reads are not delayed.
     */
    private void writeReadResult(int index, Read read, DataOutputStream out) throws IOException {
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
        } catch (ShardNotServedException e) {
            // The caller retries the request at the shard's next owner.
            throw e;
        } catch (SynapException e) {
            if (e.code() == ErrorCode.HISTORY_UNAVAILABLE) {
                return;
            }
            out.writeInt(index);
            out.writeUTF(e.code().name());
            ShardGroupRpcCodec.write(out, String.valueOf(e.getMessage()));
        }
    }

    private byte[] open(Open read) throws IOException {
        StreamRoom room = streamService.lockAndFindRoom(name.set(read.room().toArray()));
        try {
            if (room == null) {
                throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
            }
            ResolvedStart start = read.start().resolve(room);
            return ShardGroupRpcCodec.encode(out -> {
                out.writeLong(start.identity().epoch());
                out.writeLong(start.offset());
                out.writeBoolean(start.recovered());
            });
        } finally {
            streamService.unlock();
        }
    }

    /** Returns the serialized slice, or null while sealed events are being loaded. */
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
                streamService.access().historyReader().retryAfterLoad(load, () -> readSlice(read));
            }
            return ShardGroupRpcCodec.encode(reader::writeTo);
        } catch (HistoryMissException e) {
            retainLoad(read, e.load());
            return null;
        } finally {
            reader.clear();
        }
    }

    private void readSlice(Fetch read) {
        RoomIdentity identity = identity(read.room(), read.epoch());
        if (!reader.read(read.room().toArray(), identity, read.offset(), RoomSliceReader.SLICE_EVENTS)) {
            throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
        }
    }

    /** Keeps a disk load for the next poll, and releases it {@link #LOAD_RETENTION_MILLIS} after it has ended. */
    private void retainLoad(Fetch read, HistoryLoad load) {
        loads.put(read, load);
        var _ = load.ended()
                .thenRunAsync(
                        () -> {
                            loads.remove(read, load);
                            load.close();
                        },
                        CompletableFuture.delayedExecutor(LOAD_RETENTION_MILLIS, TimeUnit.MILLISECONDS));
    }
}
