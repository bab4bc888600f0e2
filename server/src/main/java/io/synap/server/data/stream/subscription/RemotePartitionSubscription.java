package io.synap.server.data.stream.subscription;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import io.synap.server.data.stream.event.RoomIdentity;
import io.synap.server.data.stream.subscription.RemotePartitionReader.Read;
import io.synap.server.data.stream.subscription.SubscriptionStartPosition.ResolvedStart;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * One partition of a subscription that spans several shard groups. It keeps only its offset, so it continues across a
 * failover of that group and a migration of the partition. Confined to its event loop.
 */
final class RemotePartitionSubscription implements SubscriptionHandle {
    private final RemotePartitionPoller poller;
    private final Bytes room;
    private final int shard;
    private final SubscriptionStartPosition start;
    private final SubscriptionSink sink;
    private final CompletableFuture<ResolvedStart> opened = new CompletableFuture<>();
    private long nextOffset;
    private boolean started;
    private boolean closed;

    /** Whether a read for this subscription is in flight. Set by the poller. */
    boolean readInFlight;

    RemotePartitionSubscription(
            RemotePartitionPoller poller, Bytes room, SubscriptionStartPosition start, SubscriptionSink sink) {
        this.poller = poller;
        this.room = room;
        this.shard = HashSlots.shardOf(room.toArray());
        this.start = start;
        this.sink = sink;
    }

    int shard() {
        return shard;
    }

    /** Returns the next read to send; null while the client cannot take events. */
    @Nullable
    Read nextRead() {
        if (!opened.isDone()) {
            return new RemotePartitionReader.Open(room, start);
        }
        // The sink calls resume() when it has capacity.
        return started && !closed && sink.capacity() > 0
                ? new RemotePartitionReader.Fetch(room, identity().epoch(), nextOffset)
                : null;
    }

    private RoomIdentity identity() {
        return opened.resultNow().identity();
    }

    void onOpened(ResolvedStart resolved) {
        nextOffset = resolved.offset();
        poller.markServed(this);
        opened.complete(resolved);
    }

    /**
     * Sends events from a slice that begins at this subscription's offset. Half of the sink's capacity is left for the
     * other partitions.
     */
    void deliver(RoomSliceReader slice) {
        if (closed) {
            return;
        }
        long previousOffset = nextOffset;
        if (nextOffset < slice.trimmedTo()) {
            sink.send(new RoomSubscriptionEvent.Gap(identity(), nextOffset, slice.trimmedTo() - 1));
            nextOffset = slice.trimmedTo();
        }
        int countMax = Math.min(slice.count(), Math.ceilDiv(sink.capacity(), 2));
        int sent = 0;
        for (; sent < countMax && !closed; sent++) {
            sink.send(slice.event(sent, Data.NATURAL));
        }
        nextOffset = sent < slice.count() ? slice.offset(sent) : Math.max(nextOffset, slice.next());
        if (sent > 0 || slice.count() == 0) {
            poller.markServed(this);
        }
        if (nextOffset != previousOffset && !closed) {
            // No log position has to be awaited, because the other shard group has committed the events.
            sink.flush(0);
        }
    }

    void fail(SynapException reason) {
        if (closed || opened.completeExceptionally(reason)) {
            close();
            return;
        }
        if (reason.code() == ErrorCode.ROOM_NOT_FOUND) {
            sink.send(new RoomSubscriptionEvent.Deleted(identity()));
            sink.flush(0);
        }
        close();
        sink.end(reason);
    }

    @Override
    public CompletionStage<?> ready() {
        return opened;
    }

    @Override
    public void describe(ResultEncoder out) {
        out.name("room").text(RoomIdentity.text(room.toArray()));
        if (opened.state() == Future.State.SUCCESS) {
            out.name("epoch").number(identity().epoch()).name("offset").number(nextOffset);
            out.name("cursor").text(RoomCursor.text(identity().epoch(), nextOffset - 1));
            out.name("recovered").flag(opened.resultNow().recovered());
        }
    }

    @Override
    public void resume() {
        started = true;
        poller.wake(sink.loop());
    }

    @Override
    public void close() {
        closed = true;
        poller.remove(this);
        // Fail the subscribe confirmation if it is still waiting for the start position.
        opened.completeExceptionally(new SynapException(ErrorCode.SHARD_MOVING));
    }
}
