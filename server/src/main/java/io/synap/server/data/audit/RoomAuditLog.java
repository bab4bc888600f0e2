package io.synap.server.data.audit;

import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ShardSequenceVector;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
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
 * as one event, so that a client that guesses passwords cannot push all other events out of the room. Acts
 * differ in their times, so {@link AuditActMerger} bounds them instead.
 *
 * <p>Only a primary can write to a room. Other nodes write the events to the server's log. A member also sends them to
 * its leader, which adds the member's name.
 *
 * <p>A single server without any operation can still become a replica or join a cluster. Its acts therefore wait in memory
 * for its first write, or for a reader of the audit log.
 */
public final class RoomAuditLog implements AuditLog, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RoomAuditLog.class);
    private static final int QUEUED_EVENTS_MAX = 4_096;
    private static final int TRACKED_EVENTS_MAX = 1_024;
    private static final int EVENT_BYTES_MAX = 64 * 1024;
    private static final long CLOSE_MILLIS_MAX = 5_000;
    private static final long FLUSH_MILLIS_MAX = 5_000;
    private static final long POLL_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);
    private static final int HELD_ACTS_MAX = 256;

    /** Work for the audit thread. */
    private interface Task {
        void run() throws InterruptedException;
    }

    /** Counts the duplicates of an event since it was written. */
    private static final class Duplicates {
        private final long sinceNanos;
        private long count;

        Duplicates(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    private final BlockingQueue<Task> queue = new ArrayBlockingQueue<>(QUEUED_EVENTS_MAX);
    private final AtomicLong lostEvents = new AtomicLong();
    /** The lost events that no audit entry has reported yet. */
    private final AtomicLong unreportedLosses = new AtomicLong();

    private final DataNode node;
    private final AuditEventAppender appender;
    private final KeyDeletionThreshold deletionThreshold = new KeyDeletionThreshold();
    private final AuditActMerger merger;
    private final boolean isEnabled;
    private final long duplicateWindowNanos;
    private final Thread thread;

    /** The client for RPCs to other shard groups; null outside a cluster. */
    private volatile @Nullable ShardGroupRpcClient groupRpcClient;

    /** The duplicate counters, in order of first occurrence. Confined to the audit thread. */
    private final Map<AuditEvent, Duplicates> duplicatesByEvent = new LinkedHashMap<>();

    /** The acts that wait for the server's first write. Confined to the audit thread, like the next field. */
    private final List<AuditEvent> heldActs = new ArrayList<>();

    private boolean isStopping;

    /**
     * Reserves the room and starts the thread.
     *
     * @param duplicateWindowMillis how long duplicates of an event are counted before they are written
     */
    public RoomAuditLog(DataNode node, String room, long eventsMax, long duplicateWindowMillis) {
        this.node = node;
        this.isEnabled = eventsMax > 0;
        this.appender = new AuditEventAppender(node.newAccessor(), room, eventsMax, EVENT_BYTES_MAX);
        this.duplicateWindowNanos = TimeUnit.MILLISECONDS.toNanos(duplicateWindowMillis);
        this.merger = new AuditActMerger(duplicateWindowNanos);
        thread = Thread.ofPlatform().name("synap-audit").daemon().unstarted(this::run);
        node.setAuditLog(this, room.getBytes(StandardCharsets.UTF_8));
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
            if (isEnabled) {
                appender.write(request.event(), request.count(), request.lostBefore());
                rpcClient.awaitCommitted();
            }
            return NoBody.INSTANCE;
        });
    }

    @Override
    public void record(String type, String user, String address, Map<String, String> details) {
        if (!isEnabled) {
            return;
        }
        AuditEvent event = AuditEvent.of(type, user, address, details);
        if (event.isAct()) {
            AuditEvent passed = deletionThreshold.filter(event);
            if (passed != null) {
                merger.add(passed, System.nanoTime(), act -> hasSpareCapacity() && queue.offer(() -> process(act)));
            }
        } else if ((AuditEvent.isRefusal(type) && !hasSpareCapacity()) || !queue.offer(() -> process(event))) {
            countLostEvent();
        }
    }

    /** A part of the queue is left to the events that are neither merged nor open to any client. */
    private boolean hasSpareCapacity() {
        return queue.remainingCapacity() > QUEUED_EVENTS_MAX / 4;
    }

    @Override
    public CompletionStage<Void> flush() {
        CompletableFuture<Void> flushed = new CompletableFuture<>();
        boolean isQueued = hasSpareCapacity()
                && queue.offer(() -> {
                    processMergedActs(/* takesAll= */ true);
                    writeHeldActs();
                    flushed.complete(null);
                });
        return flushed.completeOnTimeout(null, isQueued ? FLUSH_MILLIS_MAX : 0, TimeUnit.MILLISECONDS);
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
            while (!isStopping) {
                boolean isIdle = duplicatesByEvent.isEmpty() && merger.isEmpty() && heldActs.isEmpty();
                Task task = queue.poll(
                        isIdle ? Long.MAX_VALUE : Math.min(duplicateWindowNanos, POLL_NANOS_MAX), TimeUnit.NANOSECONDS);
                if (!heldActs.isEmpty() && !isUnwrittenSingleServer()) {
                    writeHeldActs();
                }
                if (task != null) {
                    task.run();
                }
                processMergedActs(isStopping);
                flushDuplicates(isStopping);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void processMergedActs(boolean takesAll) throws InterruptedException {
        for (AuditEvent merged : merger.takeMerged(System.nanoTime(), takesAll)) {
            process(merged);
        }
    }

    private boolean isUnwrittenSingleServer() {
        return node.leaderTracker() == null
                && node.role() == ReplicationRole.PRIMARY
                && ShardSequenceVector.of(node.engine()::sequence).total() == 0;
    }

    private void writeHeldActs() throws InterruptedException {
        for (AuditEvent act : heldActs) {
            write(act, 1);
        }
        heldActs.clear();
    }

    private void processAct(AuditEvent act, boolean isSentToLeader) throws InterruptedException {
        if (isUnwrittenSingleServer()) {
            logLine(act, 1);
            if (heldActs.size() < HELD_ACTS_MAX) {
                heldActs.add(act);
            }
        } else if (node.isNonLeaderMember() && !isSentToLeader && groupRpcClient != null && !isStopping) {
            // A leader that has just stepped down has no link yet, and the RPC waits for its successor.
            writeOrCountLoss(act, 1);
        } else {
            write(act, 1);
        }
    }

    private void process(AuditEvent event) throws InterruptedException {
        LeaderTracker leaderTracker = node.leaderTracker();
        MemberLink link = leaderTracker == null ? null : leaderTracker.links().toLeader();
        boolean isSentToLeader = false;
        if (link != null && link.isWritable()) {
            InterestReceiver.send(link, MemberLink.Kind.AUDIT, out -> AuditRpcs.EVENT.write(out, event));
            isSentToLeader = true;
        }
        if (event.isAct()) {
            processAct(event, isSentToLeader);
            return;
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
        if (node.role() == ReplicationRole.PRIMARY) {
            writeOrCountLoss(event, count);
        } else {
            logLine(event, count);
        }
    }

    private void writeOrCountLoss(AuditEvent event, long count) throws InterruptedException {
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
     * Appends the event locally, or sends it to the leader of the shard group that serves the audit room.
     *
     * @param count how many occurrences the entry represents
     * @param lostBefore the number of lost events to report with it
     */
    private void writeToOwningGroup(AuditEvent event, long count, long lostBefore) throws InterruptedException {
        try {
            appender.write(event, count, lostBefore);
        } catch (SynapException e) {
            ShardGroupRpcClient rpcClient = groupRpcClient;
            if (rpcClient == null || !(e instanceof ShardNotServedException || node.isNonLeaderMember())) {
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
        line = line.addKeyValue("user", event.user()).addKeyValue(AuditEvent.ADDRESS, event.address());
        if (!event.details().containsKey(AuditEvent.COUNT)) {
            line = line.addKeyValue(AuditEvent.COUNT, count);
        }
        line.log("audit: {}", event.type());
    }

    /** Writes the waiting events and stops the thread. */
    @Override
    public void close() {
        try {
            if (!queue.offer(() -> isStopping = true, CLOSE_MILLIS_MAX, TimeUnit.MILLISECONDS)) {
                thread.interrupt();
            }
            thread.join(CLOSE_MILLIS_MAX);
            thread.interrupt();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
