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

/** The in-flight calls of one connection, in a ring indexed by request ID. Thread-safe. */
final class InFlightClientCalls {
    /**
     * The maximum number of concurrent long polls, besides the 960 waits for jobs. The server stops reading from a
     * connection with more than 1,024, and then does not even answer pings.
     */
    static final int LONG_POLLS_MAX = 48;

    private static final byte[] CANCEL = Frames.command("connection.cancel");

    private final @Nullable OutboundClientCall[] ring;
    /** The calls whose cancel is not sent yet. */
    private final List<OutboundClientCall> cancels = new ArrayList<>();

    private long nextId = 1;
    private volatile int count;
    private int longPolls;
    private volatile int usedLongPollSlots;
    private boolean closed;

    InFlightClientCalls(int capacity) {
        ring = new OutboundClientCall[capacity];
    }

    /** Assigns an id to the call and adds it; false if the limit is reached or the connection is closed. */
    synchronized boolean add(OutboundClientCall clientCall) {
        int currentCount = count;
        if (closed || currentCount == ring.length) {
            return false;
        }
        // Skips IDs whose slot is still occupied by an older call.
        while (ring[slotOf(nextId)] != null) {
            nextId++;
        }
        if (!clientCall.wasSent() && clientCall.lastRefusal == null) {
            clientCall.firstSentNanos = System.nanoTime();
        }
        clientCall.id = nextId++;
        ring[slotOf(clientCall.id)] = clientCall;
        count = currentCount + 1;
        if (clientCall.call.mayWait()) {
            longPolls++;
            usedLongPollSlots = usedLongPollSlots + (clientCall.call.needsLongPollSlot() ? 1 : 0);
        }
        return true;
    }

    /** Removes the call with this id; null if there is none, for example because it timed out. */
    synchronized @Nullable OutboundClientCall remove(long id) {
        OutboundClientCall clientCall = ring[slotOf(id)];
        if (clientCall == null || clientCall.id != id) {
            return null;
        }
        ring[slotOf(id)] = null;
        count = count - 1;
        if (clientCall.call.mayWait()) {
            longPolls--;
            usedLongPollSlots = usedLongPollSlots - (clientCall.call.needsLongPollSlot() ? 1 : 0);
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

    /**
     * Appends the queued cancel requests to a frame, and returns whether there were any. They occupy no slot, and their
     * responses are ignored.
     */
    synchronized boolean writeCancels(WireWriter frame) {
        for (OutboundClientCall each : cancels) {
            Frames.request(frame, nextId++, CANCEL, Arguments.none().integer("request_id", each.id), 0);
        }
        boolean hasCancels = !cancels.isEmpty();
        cancels.clear();
        return hasCancels;
    }

    /** Whether the call with this id can be sent again on another connection. */
    synchronized boolean isRepeatable(long id) {
        OutboundClientCall clientCall = ring[slotOf(id)];
        return clientCall != null && clientCall.id == id && clientCall.retryPolicy() != Command.Retry.NEVER;
    }

    /**
     * Marks a call as refused without execution. It stays here until the connection ends, so that it keeps its order.
     */
    synchronized void markRefused(long id) {
        OutboundClientCall clientCall = ring[slotOf(id)];
        if (clientCall != null && clientCall.id == id) {
            clientCall.refused = true;
        }
    }

    int count() {
        return count;
    }

    /** Whether a prompt response is outstanding: that of a regular call or of a cancelled long poll. */
    synchronized boolean isBusy() {
        return count > longPolls
                || Arrays.stream(ring).anyMatch(clientCall -> clientCall != null && clientCall.cancelled);
    }

    /** Whether a call with a lower submission index is in flight, other than a long poll. */
    synchronized boolean hasCallBefore(long order) {
        return Arrays.stream(ring).anyMatch(clientCall -> clientCall != null && clientCall.isPromptAndBefore(order));
    }

    int freeSlots() {
        return ring.length - count;
    }

    int freeLongPollSlots() {
        return LONG_POLLS_MAX - usedLongPollSlots;
    }

    /**
     * Removes and returns the calls that have timed out or were cancelled. Long polls and consuming calls stay in
     * flight instead, because items in their late response must be restored.
     *
     * @param expired receives the timed-out calls that stay in flight, so that the caller can fail their futures
     */
    List<OutboundClientCall> removeOverdue(long now, List<OutboundClientCall> expired) {
        if (count == 0) {
            return List.of();
        }
        List<OutboundClientCall> overdue = new ArrayList<>();
        synchronized (this) {
            for (OutboundClientCall clientCall : ring) {
                if (clientCall == null || !clientCall.isDoneOrExpired(now)) {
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

    /** Closes this table, and returns all calls that were in flight, in submission order. */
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
        longPolls = 0;
        usedLongPollSlots = 0;
        Arrays.fill(ring, null);
        return all;
    }

    /** Maps a request ID to its index in the ring, whose length is a power of two. */
    private int slotOf(long id) {
        return (int) (id & ring.length - 1);
    }
}
