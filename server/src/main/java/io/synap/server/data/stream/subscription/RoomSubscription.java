package io.synap.server.data.stream.subscription;

import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.presence.PresenceSubscription;
import io.synap.server.data.stream.RoomSubscriberCounts;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import io.synap.server.data.stream.event.RoomIdentity;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A subscription to a room. Confined to its event loop.
 *
 * <p>A subscription that has reached the end of the room receives events from the {@link RoomFanOut}. Before that, it reads the
 * room itself, as fast as its client receives.
 */
final class RoomSubscription implements SubscriptionHandle {
    /** Slices that are read before the event loop serves other connections. */
    private static final int TURN_SLICES = 4;

    /** The pause after a load of history that has timed out or was refused. */
    private static final long RETRY_MILLIS = 100;

    /**
     * @param subscriber the subscriber_id of the client; may be empty
     * @param recovered whether the room still had all requested events
     * @param presence the subscription to the room's members, if requested
     */
    record Options(
            Data form,
            String subscriber,
            boolean recovered,
            @Nullable PresenceSubscription presence) {}

    private final RoomFanOut tail;
    private final SubscriptionSink sink;
    private final RoomSubscriberCounts audience;
    private final Options options;
    private long next;
    /** Index in the list of the {@link RoomFanOut}, which sets it. */
    private int listIndex;

    private boolean turning;
    private boolean closed;

    RoomSubscription(
            RoomFanOut tail, SubscriptionSink sink, RoomSubscriberCounts audience, Options options, long next) {
        this.tail = tail;
        this.sink = sink;
        this.audience = audience;
        this.options = options;
        this.next = next;
        tail.add(this);
        audience.add(tail.key());
    }

    long next() {
        return next;
    }

    int listIndex() {
        return listIndex;
    }

    void listIndex(int at) {
        listIndex = at;
    }

    @Override
    public void describe(ResultEncoder out) {
        RoomIdentity label = tail.label();
        out.name("room").text(label.name());
        if (!options.subscriber().isEmpty()) {
            out.name("subscriber_id").text(options.subscriber());
        }
        out.name("epoch").number(label.epoch()).name("offset").number(next);
        out.name("cursor").text(cursor());
        out.name("recovered").flag(options.recovered());
    }

    @Override
    public String cursor() {
        return RoomCursor.text(tail.label().epoch(), next - 1);
    }

    @Override
    public boolean follows(PermissionDomain domain, byte[] name) {
        return domain == PermissionDomain.STREAM && tail.key().equals(Bytes.of(name));
    }

    @Override
    public @Nullable CompletionStage<Void> ready() {
        return options.presence() == null ? null : options.presence().registered();
    }

    @Override
    public void resume() {
        if (options.presence() != null) {
            options.presence().resume(this::end);
        }
        if (!closed && !turning && !tail.isCaughtUp(this)) {
            catchUp();
        }
    }

    private void catchUp() {
        turning = false;
        RoomSliceReader reader = tail.reader();
        for (int slices = 0; !closed && slices < TURN_SLICES; slices++) {
            int most = Math.min(sink.capacity(), RoomSliceReader.SLICE_EVENTS);
            if (most <= 0) {
                // The sink calls resume() when it has capacity.
                return;
            }
            if (!read(most)) {
                return;
            }
            long awaited = reader.takeAwaited();
            skipTo(reader.trimmedTo());
            for (int i = 0; i < reader.count() && !closed; i++) {
                sink.send(reader.event(i, options.form()));
            }
            next = Math.max(next, reader.next());
            boolean more = reader.more();
            reader.clear();
            if (closed) {
                return;
            }
            if (!more) {
                tail.caughtUp(this);
            }
            sink.flush(awaited);
            if (!more) {
                return;
            }
        }
        if (!closed) {
            turning = true;
            EventLoopTimeSlices.next(sink.loop(), this::catchUp);
        }
    }

    /** Reads the next slice. A slow disk only delays the subscription; an unreadable file ends it. */
    private boolean read(int most) {
        try {
            return tail.read(next, most);
        } catch (HistoryMissException miss) {
            turning = true;
            miss.whenFree(sink.loop(), this::catchUp);
        } catch (SynapException failed) {
            if (failed.code() == ErrorCode.HISTORY_UNAVAILABLE) {
                turning = true;
                var _ = sink.loop().schedule(this::catchUp, RETRY_MILLIS, TimeUnit.MILLISECONDS);
            } else {
                end(failed);
            }
        }
        return false;
    }

    /** Sends the slice that the fan-out has read, as far as the sink has capacity. */
    void take(RoomSliceReader reader, long awaited) {
        int room = sink.capacity();
        boolean sent = skipTo(reader.trimmedTo());
        boolean behind = false;
        for (int i = 0; i < reader.count() && !closed && !behind; i++) {
            long offset = reader.offset(i);
            if (offset < next) {
                continue;
            }
            if (room <= 0) {
                // A second call, after which the sink calls resume() when it has capacity.
                room = sink.capacity();
            }
            if (room <= 0) {
                next = offset;
                behind = true;
                tail.fellBehind(this);
            } else {
                sink.send(reader.event(i, options.form()));
                room--;
                sent = true;
                next = offset + 1;
            }
        }
        if (!behind) {
            next = Math.max(next, reader.next());
        }
        if (sent && !closed) {
            sink.flush(awaited);
        }
    }

    /** Sends a gap if the room has removed events before they could be sent; returns whether it did. */
    private boolean skipTo(long trimmedTo) {
        if (next >= trimmedTo) {
            return false;
        }
        sink.send(new RoomSubscriptionEvent.Gap(tail.label(), next, trimmedTo - 1));
        next = trimmedTo;
        return true;
    }

    void deleted(long awaited) {
        if (!closed) {
            sink.send(new RoomSubscriptionEvent.Deleted(tail.label()));
            sink.flush(awaited);
            end(new SynapException(ErrorCode.ROOM_NOT_FOUND));
        }
    }

    void end(SynapException reason) {
        if (!closed) {
            close();
            sink.end(reason);
        }
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        tail.remove(this);
        audience.remove(tail.key());
        if (options.presence() != null) {
            options.presence().close();
        }
    }
}
