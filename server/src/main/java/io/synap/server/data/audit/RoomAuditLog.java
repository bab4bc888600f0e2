package io.synap.server.data.audit;

import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.forwarding.InterestReceiver;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.topology.ShardNotServedException;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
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
 * Writes the audit log to a room, on its own thread. Thread-safe; a caller never waits.
 *
 * <p>An event is written at once. Equal ones in the seconds after it are counted, and written as one event, so that a client
 * that tries passwords does not replace all other events.
 *
 * <p>Only a primary can write to a room. Other nodes write the events to the server's log. A member also sends them to its
 * leader, which adds the member's name.
 */
public final class RoomAuditLog implements AuditLog, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RoomAuditLog.class);
    private static final int WAITING_MAX = 4_096;
    private static final int COUNTED_MAX = 1_024;
    private static final int EVENT_BYTES_MAX = 64 * 1024;
    private static final long CLOSE_MILLIS_MAX = 5_000;
    private static final String QUESTION = "audit event";
    private static final AuditEvent STOP = new AuditEvent("", "", "", Map.of());

    /** Equal events after one that was written. */
    private static final class Repeats {
        private final long sinceNanos;
        private long count;

        Repeats(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    private final BlockingQueue<AuditEvent> waiting = new ArrayBlockingQueue<>(WAITING_MAX);
    private final AtomicLong lost = new AtomicLong();
    private final AtomicLong unreported = new AtomicLong();
    private final DataNode node;
    private final AuditEventAppender room;
    private final long repeatNanos;
    private final Thread thread;

    /** Null outside a cluster. */
    private volatile @Nullable ShardGroupRpcClient groups;

    /** By event, in the order of their first one. Used only on the thread. */
    private final Map<AuditEvent, Repeats> repeated = new LinkedHashMap<>();

    /**
     * Reserves the room and starts the thread.
     *
     * @param repeatMillis how long equal events are counted
     */
    public RoomAuditLog(DataNode node, String room, long eventsMax, long repeatMillis) {
        node.reserveRoom(room.getBytes(StandardCharsets.UTF_8));
        this.node = node;
        this.room = new AuditEventAppender(node.newAccess(), room, eventsMax, EVENT_BYTES_MAX);
        this.repeatNanos = TimeUnit.MILLISECONDS.toNanos(repeatMillis);
        thread = Thread.ofPlatform().name("synap-audit").daemon().unstarted(this::run);
        thread.start();
        LeaderTracker cluster = node.leadership();
        if (cluster != null) {
            cluster.links().asLeader().handle(MemberLink.Kind.AUDIT, this::recordOfMember);
        }
    }

    private void recordOfMember(MemberLink link, ByteBuffer message) {
        byte[] bytes = new byte[message.remaining()];
        message.get(bytes);
        try {
            AuditEvent event = AuditEvent.read(new DataInputStream(new ByteArrayInputStream(bytes)));
            Map<String, String> details = new HashMap<>(event.details());
            details.put("member", link.peer());
            record(event.type(), event.user(), event.address(), details);
        } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
        }
    }

    /** Exchanges events with the other shard groups; one of them serves the room. */
    public void connect(ShardGroupRpcClient rpcClient) {
        groups = rpcClient;
        rpcClient.on(QUESTION, in -> {
            room.write(AuditEvent.read(in), in.readLong(), in.readLong());
            rpcClient.awaitCommitted();
            return Body.NONE;
        });
    }

    @Override
    public void record(String type, String user, String address, Map<String, String> details) {
        if (!waiting.offer(AuditEvent.of(type, user, address, details))) {
            lose();
        }
    }

    private void lose() {
        lost.incrementAndGet();
        unreported.incrementAndGet();
    }

    /** The number of events that could not be written since the start. */
    public long lost() {
        return lost.get();
    }

    private void run() {
        try {
            while (true) {
                AuditEvent event =
                        waiting.poll(repeated.isEmpty() ? Long.MAX_VALUE : repeatNanos, TimeUnit.NANOSECONDS);
                boolean stops = STOP.equals(event);
                if (event != null && !stops) {
                    add(event);
                }
                writeRepeats(stops);
                if (stops) {
                    return;
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void add(AuditEvent event) throws InterruptedException {
        LeaderTracker cluster = node.leadership();
        MemberLink link = cluster == null ? null : cluster.links().toLeader();
        if (link != null && link.isWritable()) {
            InterestReceiver.send(link, MemberLink.Kind.AUDIT, event::writeTo);
        }
        @Nullable Repeats repeats = repeated.get(event);
        if (repeats != null) {
            repeats.count++;
            return;
        }
        write(event, 1);
        if (repeated.size() < COUNTED_MAX) {
            repeated.put(event, new Repeats(System.nanoTime()));
        }
    }

    /** Writes the counted events whose time is over. */
    private void writeRepeats(boolean all) throws InterruptedException {
        long now = System.nanoTime();
        List<Map.Entry<AuditEvent, Repeats>> over = new ArrayList<>();
        for (Map.Entry<AuditEvent, Repeats> each : repeated.entrySet()) {
            if (!all && now - each.getValue().sinceNanos < repeatNanos) {
                break;
            }
            over.add(Map.entry(each.getKey(), each.getValue()));
        }
        for (Map.Entry<AuditEvent, Repeats> each : over) {
            repeated.remove(each.getKey());
            if (each.getValue().count > 0) {
                write(each.getKey(), each.getValue().count);
            }
        }
    }

    private void write(AuditEvent event, long count) throws InterruptedException {
        if (node.role() != ReplicationRole.PRIMARY) {
            logLine(event, count);
            return;
        }
        long lostBefore = unreported.getAndSet(0);
        try {
            writeAnywhere(event, count, lostBefore);
        } catch (SynapException refused) {
            unreported.addAndGet(lostBefore);
            lose();
            LOG.warn("an event of the audit log was lost: {} {}", event.type(), refused.getMessage());
            logLine(event, count);
        } catch (RuntimeException failed) {
            unreported.addAndGet(lostBefore);
            lose();
            LOG.error("an event of the audit log was lost: {}", event.type(), failed);
        }
    }

    private void writeAnywhere(AuditEvent event, long count, long lostBefore) throws InterruptedException {
        try {
            room.write(event, count, lostBefore);
        } catch (ShardNotServedException away) {
            ShardGroupRpcClient rpcClient = groups;
            if (rpcClient == null) {
                throw away;
            }
            rpcClient.callOwner(room.name(), QUESTION, out -> {
                event.writeTo(out);
                out.writeLong(count);
                out.writeLong(lostBefore);
            });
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
            if (!waiting.offer(STOP, CLOSE_MILLIS_MAX, TimeUnit.MILLISECONDS)) {
                thread.interrupt();
            }
            thread.join(CLOSE_MILLIS_MAX);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
