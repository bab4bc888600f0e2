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
 * Registers with the leader what the clients of this node subscribe to: each key once, with its number of subscribers. A link starts
 * with all keys. One batch is in flight at a time, so changes of a key coalesce. Thread-safe.
 *
 * @see InterestReceiver
 */
public abstract class InterestSender<K> implements MemberLink.Handler {
    private static final int BATCH_BYTES = 32 * 1024;

    /** Waits until this number of keys is confirmed on the present link. */
    private record Waiter(long keys, CompletableFuture<Void> confirmed) {}

    private final DataNode node;
    private final MemberLinks links;
    private final MemberLink.Kind kind;

    // Guarded by this.
    private final Map<K, Integer> counts = new LinkedHashMap<>();
    private final SequencedSet<K> changed = new LinkedHashSet<>();
    private final List<Waiter> waiters = new ArrayList<>();
    private @Nullable MemberLink link;
    private long sentKeys;
    private long initialKeys;
    private boolean inFlight;
    private boolean complete;

    protected InterestSender(DataNode node, MemberLink.Kind kind) {
        this.node = node;
        this.links = Objects.requireNonNull(node.leadership()).links();
        this.kind = kind;
    }

    /** Must be called before the node joins its cluster. */
    public final void start() {
        links.asMember().handle(kind, this);
        node.onRoleChange(this::roleChanged);
    }

    protected abstract void write(K key, DataOutputStream out) throws IOException;

    /** Handles what the leader has passed to {@link InterestReceiver#send}. */
    protected abstract void read(DataInputStream in) throws IOException;

    /** A link is up, and nothing is registered yet. */
    protected void linked(MemberLink opened) {}

    /** The leader has all keys with which the link started. */
    protected void restored() {}

    /** This node has become the leader. */
    protected abstract void elected();

    /** Whether another node has to know the keys. */
    public final boolean isFollowing() {
        return node.isBehindLeader() && links.isEnabled();
    }

    /** In the order of their first subscribers. */
    protected final synchronized List<K> keys() {
        return List.copyOf(counts.keySet());
    }

    /** Changes the number of subscribers of a key. */
    public final synchronized void add(K key, int subscribers) {
        if (counts.merge(key, subscribers, Integer::sum) == 0) {
            counts.remove(key);
        }
        if (link != null && changed.add(key) && !inFlight) {
            send(link);
        }
    }

    /** Completes when the leader has all changes so far, or fails with NO_LEADER; null if there is nothing to wait for. */
    public final synchronized @Nullable CompletionStage<Void> registered() {
        if (!isFollowing() || (link != null && !inFlight)) {
            return null;
        }
        while (!waiters.isEmpty() && waiters.getFirst().confirmed.isDone()) {
            waiters.removeFirst();
        }
        CompletableFuture<Void> confirmed = new CompletableFuture<>();
        waiters.add(new Waiter(sentKeys + changed.size(), confirmed));
        return confirmed
                .orTimeout(LeaderTracker.WAIT_MILLIS_MAX, TimeUnit.MILLISECONDS)
                .exceptionallyCompose(_ -> CompletableFuture.failedFuture(new SynapException(ErrorCode.NO_LEADER)));
    }

    private void send(MemberLink to) {
        inFlight = true;
        var _ = to.send(kind, InterestReceiver.encode(out -> {
            while (!changed.isEmpty() && out.size() < BATCH_BYTES) {
                K key = changed.removeFirst();
                out.writeInt(counts.getOrDefault(key, 0));
                write(key, out);
                sentKeys++;
            }
            out.writeInt(sentKeys < initialKeys ? InterestReceiver.INCOMPLETE : InterestReceiver.COMPLETE);
        }));
    }

    @Override
    public final synchronized void up(MemberLink opened) {
        linked(opened);
        link = opened;
        changed.addAll(counts.keySet());
        sentKeys = 0;
        initialKeys = changed.size();
        complete = false;
        waiters.replaceAll(each -> new Waiter(initialKeys, each.confirmed));
        send(opened);
    }

    @Override
    public final void received(MemberLink from, ByteBuffer message) {
        if (!message.hasRemaining()) {
            confirm(from).forEach(each -> each.confirmed.complete(null));
            return;
        }
        try {
            read(InterestReceiver.decode(message));
        } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
        }
    }

    private synchronized List<Waiter> confirm(MemberLink from) {
        if (!complete && sentKeys >= initialKeys) {
            complete = true;
            restored();
        }
        List<Waiter> confirmed = takeWaiters(sentKeys);
        inFlight = false;
        if (!changed.isEmpty()) {
            send(from);
        }
        return confirmed;
    }

    private synchronized List<Waiter> takeWaiters(long keys) {
        List<Waiter> taken =
                waiters.stream().takeWhile(each -> each.keys <= keys).toList();
        waiters.subList(0, taken.size()).clear();
        return taken;
    }

    @Override
    public final synchronized void down(MemberLink closed) {
        link = null;
        changed.clear();
    }

    private void roleChanged() {
        if (!node.isBehindLeader()) {
            elected();
            releaseWaiters();
        }
    }

    /** Completes all results of {@link #registered} at once. */
    protected final void releaseWaiters() {
        takeWaiters(Long.MAX_VALUE).forEach(each -> each.confirmed.complete(null));
    }
}
