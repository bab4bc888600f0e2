package io.synap.server.data.stream.subscription;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.HistoryLoad;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.stream.event.RoomIdentity;
import io.synap.server.data.stream.subscription.PartitionRpcs.PartitionResult;
import io.synap.server.data.stream.subscription.SubscriptionStartPosition.ResolvedStart;
import java.io.IOException;
import java.util.ArrayList;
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
 */
public final class RemotePartitionReader {

    /** Once a response has this size, the remaining reads are left for the next request. */
    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    /** The approximate size of an encoded result, without its slice. */
    private static final int RESULT_OVERHEAD_BYTES = 32;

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
    record Fetched(Bytes slice) implements Result {}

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
                PartitionRpcs.READ,
                (access, shardMask, reads) -> readers.computeIfAbsent(access, RemotePartitionReader::new)
                        .respond(shardMask, reads));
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
        Map<Read, Result> results = new LinkedHashMap<>();
        for (List<PartitionResult> response : groups.query(PartitionRpcs.READ, shardMask, reads)) {
            response.forEach(entry -> results.put(reads.get(entry.index()), entry.result()));
        }
        return results;
    }

    static RoomIdentity identity(Bytes room, long epoch) {
        return new RoomIdentity(RoomIdentity.text(room.toArray()), epoch);
    }

    private List<PartitionResult> respond(long shardMask, List<Read> reads) throws IOException {
        List<PartitionResult> results = new ArrayList<>();
        long responseBytes = 0;
        for (int index = 0; index < reads.size() && responseBytes < RESPONSE_BYTES_MAX; index++) {
            Read read = reads.get(index);
            Result result = (shardMask & 1L << HashSlots.shardOf(read.room().toArray())) == 0 ? null : execute(read);
            if (result != null) {
                results.add(new PartitionResult(index, result));
                responseBytes += RESULT_OVERHEAD_BYTES + (result instanceof Fetched(Bytes slice) ? slice.length() : 0);
            }
        }
        return results;
    }

    /**
     * Returns the result of one read, or null if its history is still loading. The next poll retries it, so other reads
     * are not delayed.
     */
    private @Nullable Result execute(Read read) throws IOException {
        try {
            return switch (read) {
                case Open open -> open(open);
                case Fetch fetch -> fetch(fetch);
            };
        } catch (ShardNotServedException e) {
            // The caller retries the request at the shard's next owner.
            throw e;
        } catch (SynapException e) {
            return e.code() == ErrorCode.HISTORY_UNAVAILABLE ? null : new Failed(e);
        }
    }

    private Opened open(Open read) {
        StreamRoom room = streamService.lockAndFindRoom(name.set(read.room().toArray()));
        try {
            if (room == null) {
                throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
            }
            return new Opened(read.start().resolve(room));
        } finally {
            streamService.unlock();
        }
    }

    /** Returns the serialized slice, or null while sealed events are being loaded. */
    private @Nullable Fetched fetch(Fetch read) throws IOException {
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
            return new Fetched(Bytes.of(RpcCodec.encode((out, slice) -> slice.writeTo(out), reader)));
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
