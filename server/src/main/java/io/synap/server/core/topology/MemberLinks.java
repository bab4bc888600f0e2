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

/** The member links of a node, and their handlers. A leader has links only while it accepts writes. Thread-safe. */
public final class MemberLinks {
    /** A member's RPCs to its leader. Requests outlast a failover, and fail with NO_LEADER after {@link LeaderTracker#WAIT_MILLIS_MAX}. */
    public interface Client {
        /** See {@link MemberLinks#isEnabled}. */
        boolean isEnabled();

        /** See {@link MemberLinks#isCutOff}. */
        boolean isCutOff();

        /** See {@link MemberLinks#fence}. */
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

    /** The links that one role has. */
    public static final class Side {
        private final Map<Kind, Handler> handlers = new ConcurrentHashMap<>();
        private final List<MemberLink> links = new CopyOnWriteArrayList<>();

        /** Sets the handler of a kind, before the node joins its cluster. */
        public void handle(Kind kind, Handler handler) {
            handlers.put(kind, handler);
        }

        /** The links that are up. */
        public List<MemberLink> links() {
            return Collections.unmodifiableList(links);
        }

        /** Whether a link is up, and its peer has not replaced it with another one. */
        public boolean isLatest(MemberLink link) {
            return links.stream()
                    .filter(each -> each.peer().equals(link.peer()))
                    .reduce((_, later) -> later)
                    .filter(link::equals)
                    .isPresent();
        }

        public void up(MemberLink link) {
            links.add(link);
            handlers.values().forEach(each -> each.up(link));
        }

        public void received(MemberLink link, Kind kind, ByteBuffer message) {
            Objects.requireNonNull(handlers.get(kind), kind.name()).received(link, message);
        }

        public void drained(MemberLink link) {
            handlers.values().forEach(each -> each.drained(link));
        }

        public void down(MemberLink link) {
            if (links.remove(link)) {
                handlers.values().forEach(each -> each.down(link));
            }
        }
    }

    /** Without a fence, a follower is assumed to have the accounts of its leader after this time. */
    private static final long BEHIND_MILLIS_MAX = 600;

    private final Side asLeader = new Side();
    private final Side asMember = new Side();
    private final AtomicInteger dependents = new AtomicInteger();
    private final Map<Event, LongAdder> counts = new ConcurrentHashMap<>();
    private volatile @Nullable Client client;
    private volatile boolean servesReads;
    private volatile boolean diverged;
    private volatile boolean reloading;

    /** The links from members and spares to this node. */
    public Side asLeader() {
        return asLeader;
    }

    /** The link from this node to its leader. It is down before the next one is up. */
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

    /** Whether this node serves its own clients, also during a failover. That needs the feature level, and the HTTP port. */
    public boolean isEnabled() {
        Client started = client;
        return started != null && started.isEnabled();
    }

    /**
     * Completes, on any event loop, when this node has applied all that any client had seen before the call, or when it leads. The
     * result is the leader's time. Only for a node that {@link #isEnabled}.
     */
    public CompletableFuture<Long> fence() {
        return Objects.requireNonNull(client).fence();
    }

    /** Completes when a follower has the accounts of its leader, or when it cannot get them. */
    public CompletableFuture<Long> accountsCaughtUp() {
        return isEnabled() && !isCutOff()
                ? fence().exceptionally(noLeader -> 0L)
                : new CompletableFuture<Long>().completeOnTimeout(0L, BEHIND_MILLIS_MAX, TimeUnit.MILLISECONDS);
    }

    /** Whether this node has had no leader or no link for {@link LeaderTracker#WAIT_MILLIS_MAX}, or its data has diverged. */
    public boolean isCutOff() {
        Client started = client;
        return started != null && started.isEnabled() && (diverged || started.isCutOff());
    }

    /** Whether this member has stepped down without a transfer, so that it stops to reload its data. */
    public boolean isReloading() {
        return reloading;
    }

    public void reloading() {
        reloading = true;
    }

    public void diverged(boolean differs) {
        diverged = differs;
    }

    /** Counts the nodes that take this one for their leader: from the start of their link until they have closed it. */
    public AtomicInteger dependents() {
        return dependents;
    }

    /** Whether {@code cluster.reads} is {@code member}, and the data of this node is the leader's. */
    public boolean servesReads() {
        return servesReads && !diverged;
    }

    public void servesReads(boolean serves) {
        servesReads = serves;
    }

    public LongAdder counter(Event event) {
        return counts.computeIfAbsent(event, _ -> new LongAdder());
    }
}
