package io.synap.client.websocket;

import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Frames;
import io.synap.client.wire.WireWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The calls on one connection that are sent and not answered. Thread-safe. */
final class InFlightClientCalls {
    /**
     * The maximum number of calls whose answer the server may delay. When 64 of them wait, a server without
     * {@code connection.cancel} stops reading from the connection, even pings.
     */
    static final int WAITS_MAX = 48;

    private static final byte[] CANCEL = Frames.command("connection.cancel");

    private final @Nullable OutboundClientCall[] ring;
    /** The calls whose cancel is not sent yet. */
    private final List<OutboundClientCall> cancels = new ArrayList<>();

    private long nextId = 1;
    private volatile int count;
    private volatile int waits;
    private boolean closed;

    InFlightClientCalls(int max) {
        ring = new OutboundClientCall[max];
    }

    /** Assigns an id to the call and adds it; false if the limit is reached or the connection is closed. */
    synchronized boolean add(OutboundClientCall flight) {
        int now = count;
        if (closed || now == ring.length) {
            return false;
        }
        while (ring[place(nextId)] != null) {
            nextId++;
        }
        if (!flight.wasSent()) {
            flight.firstSentNanos = System.nanoTime();
        }
        flight.id = nextId++;
        ring[place(flight.id)] = flight;
        count = now + 1;
        if (flight.call.mayWait()) {
            waits = waits + 1;
        }
        return true;
    }

    /** Removes the call with this id; null if there is none, for example because it timed out. */
    synchronized @Nullable OutboundClientCall remove(long id) {
        OutboundClientCall flight = ring[place(id)];
        if (flight == null || flight.id != id) {
            return null;
        }
        ring[place(id)] = null;
        count = count - 1;
        if (flight.call.mayWait()) {
            waits = waits - 1;
        }
        return flight;
    }

    /** Queues the cancel of a call, once; false if the call is not in flight. It stays in flight until its answer. */
    synchronized boolean cancel(Call<?> call) {
        for (OutboundClientCall flight : ring) {
            if (flight != null && flight.call.equals(call) && !flight.cancelled) {
                flight.cancelled = true;
                return cancels.add(flight);
            }
        }
        return false;
    }

    /** Appends the queued cancels to a frame. They count towards no limit, and their answers are ignored. */
    synchronized boolean writeCancels(WireWriter frame) {
        for (OutboundClientCall each : cancels) {
            Frames.request(frame, nextId++, CANCEL, Arguments.none().integer("request_id", each.id), 0);
        }
        boolean any = !cancels.isEmpty();
        cancels.clear();
        return any;
    }

    /** Whether the call with this id can be sent again on another connection. */
    synchronized boolean isRepeatable(long id) {
        OutboundClientCall flight = ring[place(id)];
        return flight != null && flight.id == id && flight.call.command().retry() != Command.Retry.NEVER;
    }

    /** The server has not executed the call. It stays here until the connection ends, so that it keeps its order. */
    synchronized void markRefused(long id) {
        OutboundClientCall flight = ring[place(id)];
        if (flight != null && flight.id == id) {
            flight.refused = true;
        }
    }

    int count() {
        return count;
    }

    /** Whether a call is in flight that the server answers without delay. */
    synchronized boolean isBusy() {
        return count > waits || Arrays.stream(ring).anyMatch(flight -> flight != null && flight.cancelled);
    }

    int free() {
        return ring.length - count;
    }

    int freeWaits() {
        return WAITS_MAX - waits;
    }

    /**
     * Removes calls whose deadline has passed or that were cancelled.
     *
     * @param expired receives instead the calls past their deadline that stay in flight, because they need their answer
     */
    List<OutboundClientCall> overdue(long now, List<OutboundClientCall> expired) {
        if (count == 0) {
            return List.of();
        }
        List<OutboundClientCall> overdue = new ArrayList<>();
        synchronized (this) {
            for (OutboundClientCall flight : ring) {
                if (flight == null || !flight.isOver(now)) {
                    continue;
                }
                if (!flight.call.needsAnswer()) {
                    overdue.add(flight);
                } else if (!flight.call.isDone()) {
                    expired.add(flight);
                }
            }
            overdue.forEach(each -> remove(each.id));
        }
        return overdue;
    }

    /** The connection is closed; returns all calls that were in flight, in order. */
    synchronized List<OutboundClientCall> close() {
        closed = true;
        List<OutboundClientCall> all = new ArrayList<>(count);
        for (OutboundClientCall flight : ring) {
            if (flight != null) {
                all.add(flight);
            }
        }
        all.sort(Comparator.comparingLong(each -> each.order));
        count = 0;
        waits = 0;
        Arrays.fill(ring, null);
        return all;
    }

    private int place(long id) {
        return (int) (id & ring.length - 1);
    }
}
