package io.synap.server.cluster.forwarding;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.topology.MemberLinks;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Registers the subscriptions of this node's clients with the leader, over the persistent member link. A key identifies
 * one subscription target, and is sent with its subscriber count. When a link comes up, all keys are sent (the initial
 * sync). Only one batch is in flight at a time, so changes to a key coalesce. Thread-safe.
 *
 * @see InterestReceiver
 */
public abstract class InterestSender<K> implements MemberLink.Handler {
    private static final int BATCH_BYTES = 32 * 1024;

    /** A caller that waits until the leader has acknowledged this many keys on the current link. */
    private record Waiter(long keyCount, CompletableFuture<Void> confirmed) {}

    private final DataNode node;
    private final MemberLinks links;
    private final MemberLink.Kind kind;

    // Guarded by this.
    private final Map<K, Integer> subscriberCounts = new LinkedHashMap<>();

    /** The keys whose current subscriber count has not been sent on this link. */
    private final SequencedSet<K> dirtyKeys = new LinkedHashSet<>();

    private final List<Waiter> waiters = new ArrayList<>();
    private @Nullable MemberLink link;
    private long sentKeyCount;
    private long initialKeyCount;
    private boolean isBatchInFlight;
    private boolean initialSyncDone;

    protected InterestSender(DataNode node, MemberLink.Kind kind) {
        this.node = node;
        this.links = Objects.requireNonNull(node.leaderTracker()).links();
        this.kind = kind;
    }

    /** Registers this sender's handlers. Must be called before the node joins its cluster. */
    public final void start() {
        links.asMember().setHandler(kind, this);
        node.onRoleChange(this::onRoleChange);
    }

    protected abstract void write(K key, DataOutputStream out) throws IOException;

    /** Handles a message that the leader has sent with {@link InterestReceiver#send}. */
    protected abstract void read(DataInputStream in) throws IOException;

    /** Called when a link comes up, before any key is registered. */
    protected void onLinkUp(MemberLink openedLink) {}

    /** Called when the leader has acknowledged all initial keys of the link. */
    protected void onInitialSyncDone() {}

    /** Called when this node becomes the leader. */
    protected abstract void onElected();

    /** Whether the keys must be registered with a leader on another node. */
    public final boolean isFollowing() {
        return node.isNonLeaderMember() && links.isEnabled();
    }

    /** Returns the keys in the order in which they got their first subscriber. */
    protected final synchronized List<K> keys() {
        return List.copyOf(subscriberCounts.keySet());
    }

    /** Adds {@code delta}, which may be negative, to the subscriber count of a key. */
    public final synchronized void add(K key, int delta) {
        if (subscriberCounts.merge(key, delta, Integer::sum) == 0) {
            subscriberCounts.remove(key);
        }
        if (link != null && dirtyKeys.add(key) && !isBatchInFlight) {
            sendBatch(link);
        }
    }

    /** Completes when the leader has all changes so far, or fails with NO_LEADER; null if there is nothing to wait for. */
    public final synchronized @Nullable CompletionStage<Void> registered() {
        if (!isFollowing() || (link != null && !isBatchInFlight)) {
            return null;
        }
        while (!waiters.isEmpty() && waiters.getFirst().confirmed.isDone()) {
            waiters.removeFirst();
        }
        CompletableFuture<Void> confirmed = new CompletableFuture<>();
        waiters.add(new Waiter(sentKeyCount + dirtyKeys.size(), confirmed));
        return confirmed
                .orTimeout(LeaderTracker.LEADER_WAIT_MILLIS_MAX, TimeUnit.MILLISECONDS)
                .exceptionallyCompose(_ -> CompletableFuture.failedFuture(new SynapException(ErrorCode.NO_LEADER)));
    }

    private void sendBatch(MemberLink leaderLink) {
        isBatchInFlight = true;
        var _ = leaderLink.send(kind, InterestReceiver.encode(out -> {
            while (!dirtyKeys.isEmpty() && out.size() < BATCH_BYTES) {
                K key = dirtyKeys.removeFirst();
                out.writeInt(subscriberCounts.getOrDefault(key, 0));
                write(key, out);
                sentKeyCount++;
            }
            // The batch's end marker tells the leader whether it has all initial keys.
            out.writeInt(sentKeyCount < initialKeyCount ? InterestReceiver.INCOMPLETE : InterestReceiver.COMPLETE);
        }));
    }

    @Override
    public final synchronized void onOpen(MemberLink openedLink) {
        onLinkUp(openedLink);
        link = openedLink;
        dirtyKeys.addAll(subscriberCounts.keySet());
        sentKeyCount = 0;
        initialKeyCount = dirtyKeys.size();
        initialSyncDone = false;
        // Counting restarts with each link, and the initial sync covers all earlier changes.
        waiters.replaceAll(waiter -> new Waiter(initialKeyCount, waiter.confirmed));
        sendBatch(openedLink);
    }

    @Override
    public final void onMessage(MemberLink leaderLink, ByteBuffer message) {
        // An empty message acknowledges the batch in flight.
        if (!message.hasRemaining()) {
            onBatchAcknowledged(leaderLink).forEach(waiter -> waiter.confirmed.complete(null));
            return;
        }
        try {
            read(InterestReceiver.decode(message));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private synchronized List<Waiter> onBatchAcknowledged(MemberLink leaderLink) {
        if (!initialSyncDone && sentKeyCount >= initialKeyCount) {
            initialSyncDone = true;
            onInitialSyncDone();
        }
        List<Waiter> confirmed = takeWaiters(sentKeyCount);
        isBatchInFlight = false;
        if (!dirtyKeys.isEmpty()) {
            sendBatch(leaderLink);
        }
        return confirmed;
    }

    private synchronized List<Waiter> takeWaiters(long acknowledgedKeys) {
        List<Waiter> taken = waiters.stream()
                .takeWhile(waiter -> waiter.keyCount <= acknowledgedKeys)
                .toList();
        waiters.subList(0, taken.size()).clear();
        return taken;
    }

    @Override
    public final synchronized void onClose(MemberLink closedLink) {
        link = null;
        dirtyKeys.clear();
    }

    private void onRoleChange() {
        if (!node.isNonLeaderMember()) {
            onElected();
            releaseWaiters();
        }
    }

    /** Immediately completes all pending stages returned by {@link #registered}. */
    protected final void releaseWaiters() {
        takeWaiters(Long.MAX_VALUE).forEach(waiter -> waiter.confirmed.complete(null));
    }
}
