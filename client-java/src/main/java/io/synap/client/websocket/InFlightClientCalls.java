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
    synchronized boolean add(OutboundClientCall clientCall) {
        int now = count;
        if (closed || now == ring.length) {
            return false;
        }
        while (ring[place(nextId)] != null) {
            nextId++;
        }
        if (!clientCall.wasSent()) {
            clientCall.firstSentNanos = System.nanoTime();
        }
        clientCall.id = nextId++;
        ring[place(clientCall.id)] = clientCall;
        count = now + 1;
        if (clientCall.call.mayWait()) {
            waits = waits + 1;
        }
        return true;
    }

    /** Removes the call with this id; null if there is none, for example because it timed out. */
    synchronized @Nullable OutboundClientCall remove(long id) {
        OutboundClientCall clientCall = ring[place(id)];
        if (clientCall == null || clientCall.id != id) {
            return null;
        }
        ring[place(id)] = null;
        count = count - 1;
        if (clientCall.call.mayWait()) {
            waits = waits - 1;
        }
        return clientCall;
    }

    /** Queues the cancel of a call, once; false if the call is not in flight. It stays in flight until its answer. */
    synchronized boolean cancel(Call<?> call) {
        for (OutboundClientCall clientCall : ring) {
            if (clientCall != null && clientCall.call.equals(call) && !clientCall.cancelled) {
                clientCall.cancelled = true;
                return cancels.add(clientCall);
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
        OutboundClientCall clientCall = ring[place(id)];
        return clientCall != null && clientCall.id == id && clientCall.call.command().retry() != Command.Retry.NEVER;
    }

    /** The server has not executed the call. It stays here until the connection ends, so that it keeps its order. */
    synchronized void markRefused(long id) {
        OutboundClientCall clientCall = ring[place(id)];
        if (clientCall != null && clientCall.id == id) {
            clientCall.refused = true;
        }
    }

    int count() {
        return count;
    }

    /** Whether a call is in flight that the server answers without delay. */
    synchronized boolean isBusy() {
        return count > waits || Arrays.stream(ring).anyMatch(clientCall -> clientCall != null && clientCall.cancelled);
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
            for (OutboundClientCall clientCall : ring) {
                if (clientCall == null || !clientCall.isOver(now)) {
                    continue;
                }
                if (!clientCall.call.needsAnswer()) {
                    overdue.add(clientCall);
                } else if (!clientCall.call.isDone()) {
                    expired.add(clientCall);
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
        for (OutboundClientCall clientCall : ring) {
            if (clientCall != null) {
                all.add(clientCall);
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
