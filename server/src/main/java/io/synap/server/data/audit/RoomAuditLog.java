package io.synap.server.data.audit;

import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.forwarding.InterestReceiver;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.data.audit.AuditRpcs.AuditAppendRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Writes the audit log to a room, on its own thread. Thread-safe; a caller never blocks.
 *
 * <p>The first occurrence of an event is written at once. Its duplicates within a time window are counted and written
 * as one event, so that a client that guesses passwords cannot push all other events out of the room.
 *
 * <p>Only a primary can write to a room. Other nodes write the events to the server's log. A member also sends them to
 * its leader, which adds the member's name.
 */
public final class RoomAuditLog implements AuditLog, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RoomAuditLog.class);
    private static final int QUEUED_EVENTS_MAX = 4_096;
    private static final int TRACKED_EVENTS_MAX = 1_024;
    private static final int EVENT_BYTES_MAX = 64 * 1024;
    private static final long CLOSE_MILLIS_MAX = 5_000;

    /** The poison pill that stops the audit thread. */
    private static final AuditEvent STOP = new AuditEvent("", "", "", Map.of());

    /** Counts the duplicates of an event since it was written. */
    private static final class Duplicates {
        private final long sinceNanos;
        private long count;

        Duplicates(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    private final BlockingQueue<AuditEvent> queue = new ArrayBlockingQueue<>(QUEUED_EVENTS_MAX);
    private final AtomicLong lostEvents = new AtomicLong();
    /** The lost events that no audit entry has reported yet. */
    private final AtomicLong unreportedLosses = new AtomicLong();

    private final DataNode node;
    private final AuditEventAppender appender;
    private final long duplicateWindowNanos;
    private final Thread thread;

    /** The client for RPCs to other shard groups; null outside a cluster. */
    private volatile @Nullable ShardGroupRpcClient groupRpcClient;

    /** The duplicate counters, in order of first occurrence. Confined to the audit thread. */
    private final Map<AuditEvent, Duplicates> duplicatesByEvent = new LinkedHashMap<>();

    /**
     * Reserves the room and starts the thread.
     *
     * @param duplicateWindowMillis how long duplicates of an event are counted before they are written
     */
    public RoomAuditLog(DataNode node, String room, long eventsMax, long duplicateWindowMillis) {
        node.reserveAuditRoom(room.getBytes(StandardCharsets.UTF_8));
        this.node = node;
        this.appender = new AuditEventAppender(node.newAccessor(), room, eventsMax, EVENT_BYTES_MAX);
        this.duplicateWindowNanos = TimeUnit.MILLISECONDS.toNanos(duplicateWindowMillis);
        thread = Thread.ofPlatform().name("synap-audit").daemon().unstarted(this::run);
        thread.start();
        LeaderTracker leaderTracker = node.leaderTracker();
        if (leaderTracker != null) {
            leaderTracker.links().asLeader().setHandler(MemberLink.Kind.AUDIT, this::recordFromMember);
        }
    }

    private void recordFromMember(MemberLink link, ByteBuffer message) {
        byte[] bytes = new byte[message.remaining()];
        message.get(bytes);
        try {
            AuditEvent event = AuditRpcs.EVENT.decode(bytes);
            Map<String, String> details = new HashMap<>(event.details());
            details.put("member", link.peer());
            record(event.type(), event.user(), event.address(), details);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Enables forwarding of events to the shard group that serves the audit room, and accepts the events that other
     * groups forward.
     */
    public void connect(ShardGroupRpcClient rpcClient) {
        groupRpcClient = rpcClient;
        rpcClient.registerHandler(AuditRpcs.APPEND, request -> {
            appender.write(request.event(), request.count(), request.lostBefore());
            rpcClient.awaitCommitted();
            return NoBody.INSTANCE;
        });
    }

    @Override
    public void record(String type, String user, String address, Map<String, String> details) {
        // Refusals leave a part of the queue to the other events, because any client can cause them.
        boolean isFull = AuditEvent.isRefusal(type) && queue.remainingCapacity() <= QUEUED_EVENTS_MAX / 4;
        if (isFull || !queue.offer(AuditEvent.of(type, user, address, details))) {
            countLostEvent();
        }
    }

    private void countLostEvent() {
        lostEvents.incrementAndGet();
        unreportedLosses.incrementAndGet();
    }

    /** The number of events that could not be written since the start. */
    public long lostEvents() {
        return lostEvents.get();
    }

    private void run() {
        try {
            while (true) {
                AuditEvent event = queue.poll(
                        duplicatesByEvent.isEmpty() ? Long.MAX_VALUE : duplicateWindowNanos, TimeUnit.NANOSECONDS);
                boolean isStopping = STOP.equals(event);
                if (event != null && !isStopping) {
                    process(event);
                }
                flushDuplicates(isStopping);
                if (isStopping) {
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void process(AuditEvent event) throws InterruptedException {
        LeaderTracker leaderTracker = node.leaderTracker();
        MemberLink link = leaderTracker == null ? null : leaderTracker.links().toLeader();
        if (link != null && link.isWritable()) {
            InterestReceiver.send(link, MemberLink.Kind.AUDIT, out -> AuditRpcs.EVENT.write(out, event));
        }
        @Nullable Duplicates duplicates = duplicatesByEvent.get(event);
        if (duplicates != null) {
            duplicates.count++;
            return;
        }
        write(event, 1);
        if (duplicatesByEvent.size() < TRACKED_EVENTS_MAX) {
            duplicatesByEvent.put(event, new Duplicates(System.nanoTime()));
        }
    }

    /** Writes the duplicate counts whose window has ended, or all of them. */
    private void flushDuplicates(boolean flushAll) throws InterruptedException {
        long now = System.nanoTime();
        List<Map.Entry<AuditEvent, Duplicates>> due = new ArrayList<>();
        for (Map.Entry<AuditEvent, Duplicates> entry : duplicatesByEvent.entrySet()) {
            if (!flushAll && now - entry.getValue().sinceNanos < duplicateWindowNanos) {
                break;
            }
            due.add(Map.entry(entry.getKey(), entry.getValue()));
        }
        for (Map.Entry<AuditEvent, Duplicates> entry : due) {
            duplicatesByEvent.remove(entry.getKey());
            if (entry.getValue().count > 0) {
                write(entry.getKey(), entry.getValue().count);
            }
        }
    }

    private void write(AuditEvent event, long count) throws InterruptedException {
        if (node.role() != ReplicationRole.PRIMARY) {
            logLine(event, count);
            return;
        }
        long lostBefore = unreportedLosses.getAndSet(0);
        try {
            writeToOwningGroup(event, count, lostBefore);
        } catch (SynapException e) {
            unreportedLosses.addAndGet(lostBefore);
            countLostEvent();
            LOG.warn("an event of the audit log was lost: {} {}", event.type(), e.getMessage());
            logLine(event, count);
        } catch (RuntimeException e) {
            unreportedLosses.addAndGet(lostBefore);
            countLostEvent();
            LOG.error("an event of the audit log was lost: {}", event.type(), e);
        }
    }

    /**
     * Appends the event locally, or sends it to the shard group that serves the audit room.
     *
     * @param count how many occurrences the entry represents
     * @param lostBefore the number of lost events to report with it
     */
    private void writeToOwningGroup(AuditEvent event, long count, long lostBefore) throws InterruptedException {
        try {
            appender.write(event, count, lostBefore);
        } catch (ShardNotServedException e) {
            ShardGroupRpcClient rpcClient = groupRpcClient;
            if (rpcClient == null) {
                throw e;
            }
            rpcClient.callOwner(
                    appender.roomName(), AuditRpcs.APPEND, new AuditAppendRequest(event, count, lostBefore));
        }
    }

    private static void logLine(AuditEvent event, long count) {
        LoggingEventBuilder line = LOG.atInfo();
        for (Map.Entry<String, String> detail : event.details().entrySet()) {
            line = line.addKeyValue(detail.getKey(), detail.getValue());
        }
        line.addKeyValue("user", event.user())
                .addKeyValue("address", event.address())
                .addKeyValue("count", count)
                .log("audit: {}", event.type());
    }

    /** Writes the waiting events and stops the thread. */
    @Override
    public void close() {
        try {
            if (!queue.offer(STOP, CLOSE_MILLIS_MAX, TimeUnit.MILLISECONDS)) {
                thread.interrupt();
            }
            thread.join(CLOSE_MILLIS_MAX);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
