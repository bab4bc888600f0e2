package io.synap.server.core.topology;

import io.synap.server.core.topology.MemberLink.Handler;
import io.synap.server.core.topology.MemberLink.Kind;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds this node's {@link MemberLink}s and their message handlers. A member link is the persistent connection from a
 * follower or a spare (a standby node without a vote) to the Raft leader. It lets that node serve its own clients, by
 * carrying pub/sub messages, presence, and read fences (see {@link #fence}, similar to Raft's ReadIndex). A leader has
 * links only while it accepts writes. Thread-safe.
 */
public final class MemberLinks {
    /**
     * A member's RPCs to its leader. Requests survive a failover, and fail with NO_LEADER after
     * {@link LeaderTracker#LEADER_WAIT_MILLIS_MAX}.
     */
    public interface Client {
        /** Whether this node uses a member link to serve its own clients. */
        boolean isEnabled();

        /** Whether this node has had no leader or no link for longer than the leader timeout. */
        boolean isCutOff();

        /**
         * Requests a read fence, which completes with the leader's time once this node has applied all writes visible
         * before the call.
         */
        CompletableFuture<Long> fence();
    }

    /** The counters of the member link metrics. */
    public enum Event {
        FENCE,
        FORWARDED,
        REPEATED,
        LOST,
        RESUBSCRIBED
    }

    /** The open links and the message handlers of one role: leader or member. */
    public static final class Side {
        private final Map<Kind, Handler> handlers = new ConcurrentHashMap<>();
        private final List<MemberLink> links = new CopyOnWriteArrayList<>();

        /** Sets the handler of a kind, before the node joins its cluster. */
        public void setHandler(Kind kind, Handler handler) {
            handlers.put(kind, handler);
        }

        /** The links that are up. */
        public List<MemberLink> links() {
            return Collections.unmodifiableList(links);
        }

        /** Whether a link is up, and its peer has not replaced it with another one. */
        public boolean isLatest(MemberLink link) {
            return links.stream()
                    .filter(other -> other.peer().equals(link.peer()))
                    .reduce((_, later) -> later)
                    .filter(link::equals)
                    .isPresent();
        }

        public void onOpen(MemberLink link) {
            links.add(link);
            handlers.values().forEach(handler -> handler.onOpen(link));
        }

        public void onMessage(MemberLink link, Kind kind, ByteBuffer message) {
            Objects.requireNonNull(handlers.get(kind), kind.name()).onMessage(link, message);
        }

        public void onDrained(MemberLink link) {
            handlers.values().forEach(handler -> handler.onDrained(link));
        }

        public void onClose(MemberLink link) {
            if (links.remove(link)) {
                handlers.values().forEach(handler -> handler.onClose(link));
            }
        }
    }

    /**
     * If no read fence is available, a follower waits this long and then assumes that it has replicated the leader's
     * user accounts.
     */
    private static final long ACCOUNT_LAG_MILLIS_MAX = 600;

    private final Side asLeader = new Side();
    private final Side asMember = new Side();
    private final AtomicInteger dependents = new AtomicInteger();
    private final Map<Event, LongAdder> counters = new ConcurrentHashMap<>();
    private volatile @Nullable Client client;
    private volatile boolean servesReads;

    /** Whether this node's data is known to differ from the leader's. */
    private volatile boolean diverged;

    private volatile boolean reloading;

    /** The links from members and spares to this node. */
    public Side asLeader() {
        return asLeader;
    }

    /** The link from this node to its leader. A link is closed before its successor opens. */
    public Side asMember() {
        return asMember;
    }

    /** The link to the leader; null while none is up. */
    public @Nullable MemberLink toLeader() {
        Iterator<MemberLink> links = asMember.links.iterator();
        return links.hasNext() ? links.next() : null;
    }

    /** Creates the client, unless the node has one. */
    public synchronized void start(Supplier<Client> factory) {
        if (client == null) {
            client = factory.get();
        }
    }

    /** Whether this node uses a member link to serve its own clients, even during a failover. It needs an HTTP port. */
    public boolean isEnabled() {
        Client currentClient = client;
        return currentClient != null && currentClient.isEnabled();
    }

    /**
     * Requests a read fence. It completes, on any event loop, when this node has applied every write that any client
     * had seen before the call, or when this node leads. The result is the leader's time. Requires {@link #isEnabled}.
     */
    public CompletableFuture<Long> fence() {
        return Objects.requireNonNull(client).fence();
    }

    /**
     * Completes when this follower has replicated the leader's changes to user accounts, or has given up waiting for
     * them. Never fails.
     */
    public CompletableFuture<Long> accountsCaughtUp() {
        return isEnabled() && !isCutOff()
                ? fence().exceptionally(noLeader -> 0L)
                : new CompletableFuture<Long>().completeOnTimeout(0L, ACCOUNT_LAG_MILLIS_MAX, TimeUnit.MILLISECONDS);
    }

    /** Whether this node has had no leader or no link for {@link LeaderTracker#LEADER_WAIT_MILLIS_MAX}, or its data has diverged. */
    public boolean isCutOff() {
        Client currentClient = client;
        return currentClient != null && currentClient.isEnabled() && (diverged || currentClient.isCutOff());
    }

    /**
     * Whether this member has lost leadership without a leadership transfer, and is shutting down in order to reload
     * its data.
     */
    public boolean isReloading() {
        return reloading;
    }

    public void markReloading() {
        reloading = true;
    }

    public void setDiverged(boolean hasDiverged) {
        diverged = hasDiverged;
    }

    /** Counts the nodes that regard this node as their leader, from the opening of their link until they close it. */
    public AtomicInteger dependents() {
        return dependents;
    }

    /**
     * Whether this node may serve reads as a follower: {@code cluster.reads} is {@code member}, and its data has not
     * diverged from the leader's.
     */
    public boolean servesReads() {
        return servesReads && !diverged;
    }

    public void setServesReads(boolean serves) {
        servesReads = serves;
    }

    public LongAdder counter(Event event) {
        return counters.computeIfAbsent(event, _ -> new LongAdder());
    }
}
