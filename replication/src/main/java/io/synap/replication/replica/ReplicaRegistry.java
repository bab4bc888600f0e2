package io.synap.replication.replica;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The replicas of this server. Thread-safe. */
public final class ReplicaRegistry {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRegistry.class);

    /** The maximum number of replicas in the list, connected or not. */
    private static final int LISTED_MAX = 64;

    private final ReplicationStorage source;
    private final ReplicationClocks timing;
    private final ConcurrentHashMap<String, ReplicaProgress> all = new ConcurrentHashMap<>();
    private final Set<String> needingCopy = ConcurrentHashMap.newKeySet();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final LongAdder sentBytes = new LongAdder();
    private final LongAdder sentOperations = new LongAdder();
    private final LongAdder fullSyncs = new LongAdder();
    private final LongAdder failedFullSyncs = new LongAdder();
    private final AtomicLong wanted = new AtomicLong();
    private final AtomicLong wantedOnDisk = new AtomicLong();
    private volatile Runnable feeds = () -> {};

    public ReplicaRegistry(ReplicationStorage source, ReplicationClocks timing) {
        this.source = source;
        this.timing = timing;
    }

    /**
     * Counts the connected replicas that acknowledged a WAL position of this process, see {@link OperationLog}.
     *
     * @param onDisk whether they must have it on disk; otherwise in their state
     */
    public int countAcknowledged(long position, boolean onDisk) {
        int count = 0;
        for (ReplicaProgress each : all.values()) {
            count += each.confirmed(onDisk) >= position ? 1 : 0;
        }
        return count;
    }

    /**
     * Lets the replicas have everything before this log position of the process soon, because a client waits for it.
     *
     * @param onDisk whether they sync it, whatever their fsync policy
     */
    public void want(long position, boolean onDisk) {
        wanted.accumulateAndGet(position, Math::max);
        if (onDisk && wantedOnDisk.getAndAccumulate(position, Math::max) < position) {
            feeds.run();
        }
    }

    /** The last log position that a client wants on replicas. */
    long wanted() {
        return wanted.get();
    }

    /** The last log position that a client wants on the disks of replicas. */
    long wantedOnDisk() {
        return wantedOnDisk.get();
    }

    /** Sets an action that wakes the senders of all replicas. */
    void wakeFeeds(Runnable wake) {
        feeds = wake;
    }

    /** The names of the replicas that receive the log and answer, and lack something before a log position of this process. */
    public List<String> lagging(long position) {
        long now = timing.stateMillis().getAsLong();
        return all.values().stream()
                .filter(each -> each.isStreaming() && each.isAlive(now) && each.confirmed(false) < position)
                .map(each -> each.name)
                .toList();
    }

    public int connected() {
        return (int) all.values().stream().filter(ReplicaProgress::isConnected).count();
    }

    /** Adds an action that runs whenever a replica has acknowledged something. It must only wake another thread. */
    public void onConfirmed(Runnable action) {
        listeners.add(action);
    }

    /** All known replicas by their names. */
    public List<ReplicaStatus> status() {
        List<ReplicaStatus> list = new ArrayList<>();
        ShardSequenceVector applied = ShardSequenceVector.applied(source.machine());
        long now = timing.stateMillis().getAsLong();
        all.values().forEach(each -> list.add(each.status(applied, now, source.log())));
        list.sort(Comparator.comparing(ReplicaStatus::name));
        return list;
    }

    /** The bytes that were sent to replicas since the start. */
    public long sentBytes() {
        return sentBytes.sum();
    }

    /** The operations that were sent to replicas since the start, without those in snapshots. */
    public long sentOperations() {
        return sentOperations.sum();
    }

    /** The number of snapshots that were sent to replicas since the start. */
    public long fullSyncs() {
        return fullSyncs.sum();
    }

    /** The number of snapshots that a replica did not receive completely. */
    public long failedFullSyncs() {
        return failedFullSyncs.sum();
    }

    /** The stored log cannot be read for this replica, so next time it receives a snapshot. */
    void requireFullSync(String name) {
        needingCopy.add(name);
    }

    /** Whether {@link #requireFullSync} was called since the last time. */
    boolean takeFullSyncRequest(String name) {
        return needingCopy.remove(name);
    }

    /** Whether the last connection of a replica has brought it a complete snapshot. */
    boolean wasSentCopy(String name) {
        ReplicaProgress last = all.get(name);
        return last != null && last.wasSentCopy();
    }

    /** Whether a replica with this name is connected, and not just the rest of a connection that was cut. */
    boolean isTaken(String name) {
        ReplicaProgress present = all.get(name);
        return present != null && present.isAlive(timing.stateMillis().getAsLong());
    }

    /**
     * Whether the replica that asks is the one that has its name: it is connected, and wants to follow this server at
     * another address.
     */
    boolean isSame(ReplicationMessage.Hello asking, ReplicationLink link) {
        ReplicaProgress present = all.get(asking.name());
        return present != null && present.isFrom(link.peer(), asking.clientPorts());
    }

    /** Replaces an earlier connection with the same name. */
    void opened(ReplicaProgress replica) {
        ReplicaProgress before = all.put(replica.name, replica);
        if (before != null && before.isConnected()) {
            LOG.warn(
                    "two replicas have the name {}, or one has connected again; with replication.name each can have"
                            + " its own",
                    replica.name);
        }
        if (all.size() > LISTED_MAX) {
            all.values().stream().filter(each -> !each.isConnected()).findAny().ifPresent(this::forget);
        }
    }

    private void forget(ReplicaProgress replica) {
        all.remove(replica.name, replica);
        source.log().holds().release(replica.name);
    }

    void confirmed() {
        listeners.forEach(Runnable::run);
    }

    void sent(long bytes) {
        sentBytes.add(bytes);
    }

    void sentOperations(long operations) {
        sentOperations.add(operations);
    }

    void copied(boolean completely) {
        (completely ? fullSyncs : failedFullSyncs).increment();
    }
}
