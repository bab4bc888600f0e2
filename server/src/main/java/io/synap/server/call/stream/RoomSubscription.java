package io.synap.server.call.stream;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.call.LiveSubscription;
import io.synap.server.call.Outlet;
import io.synap.server.call.presence.PresenceSubscription;
import io.synap.server.call.stream.EventJson.Data;
import io.synap.server.security.Domain;
import io.synap.server.socket.TimeSlices;
import io.synap.server.stream.RoomAudience;
import io.synap.server.value.ValueOutput;
import org.jspecify.annotations.Nullable;

/**
 * A subscription to a room. Confined to its event loop.
 *
 * <p>A subscription that has reached the end of the room receives events from the {@link RoomTail}. Before that, it reads the
 * room itself, as fast as its client receives.
 */
final class RoomSubscription implements LiveSubscription {
    /** Slices that are read before the event loop serves other connections. */
    private static final int TURN_SLICES = 4;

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

    private final RoomTail tail;
    private final Outlet outlet;
    private final RoomAudience audience;
    private final Options options;
    private long next;
    /** Index in the list of the {@link RoomTail}, which sets it. */
    private int place;

    private boolean turning;
    private boolean closed;

    RoomSubscription(RoomTail tail, Outlet outlet, RoomAudience audience, Options options, long next) {
        this.tail = tail;
        this.outlet = outlet;
        this.audience = audience;
        this.options = options;
        this.next = next;
        tail.add(this);
        audience.add(tail.key());
    }

    long next() {
        return next;
    }

    int place() {
        return place;
    }

    void place(int at) {
        place = at;
    }

    @Override
    public void describe(ValueOutput out) {
        RoomLabel label = tail.label();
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
    public boolean follows(Domain domain, byte[] name) {
        return domain == Domain.STREAM && tail.key().equals(Bytes.of(name));
    }

    @Override
    public void resume() {
        if (options.presence() != null) {
            options.presence().resume();
        }
        if (!closed && !turning && !tail.isCaughtUp(this)) {
            turn();
        }
    }

    private void turn() {
        turning = false;
        RoomReader reader = tail.reader();
        for (int slices = 0; !closed && slices < TURN_SLICES; slices++) {
            int most = Math.min(outlet.room(), RoomReader.SLICE_EVENTS);
            if (most <= 0) {
                // The outlet calls resume() when it has capacity.
                return;
            }
            if (!tail.read(next, most)) {
                return;
            }
            long awaited = reader.takeAwaited();
            skipTo(reader.trimmedTo());
            for (int i = 0; i < reader.count() && !closed; i++) {
                outlet.send(reader.event(i, options.form()));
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
            outlet.flush(awaited);
            if (!more) {
                return;
            }
        }
        if (!closed) {
            turning = true;
            TimeSlices.next(outlet.loop(), this::turn);
        }
    }

    /** Sends the slice that the fan-out has read, as far as the outlet has capacity. */
    void take(RoomReader reader, long awaited) {
        int room = outlet.room();
        boolean sent = skipTo(reader.trimmedTo());
        boolean behind = false;
        for (int i = 0; i < reader.count() && !closed && !behind; i++) {
            long offset = reader.offset(i);
            if (offset < next) {
                continue;
            }
            if (room <= 0) {
                // A second call, after which the outlet calls resume() when it has capacity.
                room = outlet.room();
            }
            if (room <= 0) {
                next = offset;
                behind = true;
                tail.fellBehind(this);
            } else {
                outlet.send(reader.event(i, options.form()));
                room--;
                sent = true;
                next = offset + 1;
            }
        }
        if (!behind) {
            next = Math.max(next, reader.next());
        }
        if (sent && !closed) {
            outlet.flush(awaited);
        }
    }

    /** Sends a gap if the room has removed events before they could be sent; returns whether it did. */
    private boolean skipTo(long trimmedTo) {
        if (next >= trimmedTo) {
            return false;
        }
        outlet.send(new RoomEvent.Gap(tail.label(), next, trimmedTo - 1));
        next = trimmedTo;
        return true;
    }

    void deleted(long awaited) {
        if (!closed) {
            outlet.send(new RoomEvent.Deleted(tail.label()));
            outlet.flush(awaited);
            end(new SynapException(ErrorCode.ROOM_NOT_FOUND));
        }
    }

    void end(SynapException reason) {
        if (!closed) {
            close();
            outlet.end(reason);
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
