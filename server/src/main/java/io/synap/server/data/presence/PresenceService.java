package io.synap.server.data.presence;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The members of rooms on this node. Thread-safe.
 *
 * <p>A member joins with its first connection. It leaves some time after its last connection ends, when {@link #sweep} is
 * called, so that a client can reconnect without leaving. Presence is not stored.
 */
public final class PresenceService {
    /** Maximum number of members that one {@link #sweep} removes. */
    static final int SWEEP_MAX = 2_000;

    /** The time that other nodes have to register after a failover, if the grace time is shorter. */
    private static final long FAILOVER_GRACE_MILLIS_MIN = 1_000;

    /** A member of a room; guarded by the room's entry in the map. */
    private static final class MemberState {
        private final String member;
        private final long since;
        private Bytes info = Bytes.EMPTY;
        private int connections;
        /** When the member leaves; meaningless while it has connections. */
        private long leavesAt;
        /** Whether {@link #leaving} contains the member. */
        private boolean queued;

        /** Whether the present leader has reported the member, and will report its leave. */
        private boolean mirrored;

        private MemberState(String member, long since) {
            this.member = member;
            this.since = since;
        }

        private PresentMember toPresentMember() {
            return new PresentMember(member, info, connections, since);
        }
    }

    /** A room with members or watchers; guarded by its entry in the map. */
    private static final class RoomState {
        private final TreeMap<String, MemberState> members = new TreeMap<>();
        private final List<PresenceChangeListener> watchers = new ArrayList<>(1);

        private boolean isEmpty() {
            return members.isEmpty() && watchers.isEmpty();
        }
    }

    private record Leaving(Bytes room, MemberState state, long at) {}

    private final PresenceLimits limits;
    private final Clock clock;
    private final LongSupplier graceClock;
    private final ConcurrentHashMap<Bytes, RoomState> rooms = new ConcurrentHashMap<>();
    private final AtomicInteger total = new AtomicInteger();
    /**
     * In the order of their times, since all members have the same grace time; guarded by itself. A member is in it at most
     * once.
     */
    private final ArrayDeque<Leaving> leaving = new ArrayDeque<>();

    /** Null outside a cluster. */
    private volatile @Nullable PresenceRelay relay;

    private volatile long noLeavesBefore = Long.MIN_VALUE;

    /**
     * @param clock for the time when a member joined
     * @param graceClock monotonic time in milliseconds
     */
    public PresenceService(PresenceLimits limits, Clock clock, LongSupplier graceClock) {
        this.limits = limits;
        this.clock = clock;
        this.graceClock = graceClock;
    }

    /** A connection's membership or watch. */
    public interface Hold {
        /** Ends it; a second call does nothing. Thread-safe. */
        void close();

        /** @throws SynapException LIMIT_REACHED if the leader has refused it; known after {@link PresenceService#registered} */
        default void confirm() {}

        /** Sets what is called if a node has no heap for it. That happens on any thread, or at once, and must not block. */
        default void onRefusal(Consumer<SynapException> listener) {}
    }

    static Hold once(Runnable end) {
        AtomicBoolean open = new AtomicBoolean(true);
        return () -> {
            if (open.getAndSet(false)) {
                end.run();
            }
        };
    }

    /**
     * Adds a connection of a member. Its info replaces the earlier one.
     *
     * @param info JSON, or empty
     * @throws SynapException INVALID_ARGUMENT if the ID or the info is too long or the ID is empty, LIMIT_REACHED
     */
    public Hold join(Bytes room, String member, Bytes info) {
        check(member, info);
        PresentMember joining = new PresentMember(member, info, 1, clock.millis());
        PresenceRelay present = relay;
        return present == null ? apply(room, joining, false) : present.join(room, joining);
    }

    /** @param again whether a former leader has accepted it; then no limit applies, and a known info stays */
    Hold apply(Bytes room, PresentMember member, boolean again) {
        if (!again) {
            RetainedHeapLimit.check();
            checkRoom(room);
        }
        update(room, roomState -> {
            MemberState known = roomState.members.get(member.id());
            if (known == null && !again && roomState.members.size() >= limits.membersMax()) {
                throw limit("members of the room", roomState.members.size(), LimitHitCounter.PRESENCE_MEMBERS);
            }
            MemberState state = known == null ? add(roomState, member) : known;
            state.connections++;
            if (known == null || (!again && !state.info.equals(member.info()))) {
                state.info = member.info();
                notifyWatchers(roomState, state, true, 0);
            }
        });
        return once(() -> leave(room, member.id()));
    }

    private MemberState add(RoomState roomState, PresentMember member) {
        MemberState state = new MemberState(member.id(), member.sinceMillis());
        roomState.members.put(member.id(), state);
        var _ = total.incrementAndGet();
        return state;
    }

    /** Changes a room under its lock. */
    private void update(Bytes room, Consumer<RoomState> change) {
        rooms.compute(room, (_, found) -> {
            RoomState roomState = found == null ? new RoomState() : found;
            change.accept(roomState);
            return roomState.isEmpty() ? null : roomState;
        });
    }

    private static void check(String member, Bytes info) {
        if (member.isEmpty() || member.length() > PresenceLimits.MEMBER_CHARS_MAX) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "a member's id has 1 to " + PresenceLimits.MEMBER_CHARS_MAX + " characters");
        }
        if (info.length() > PresenceLimits.INFO_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "a member's info has at most " + PresenceLimits.INFO_BYTES_MAX + " bytes");
        }
    }

    void checkRoom(Bytes room) {
        long count = rooms.mappingCount();
        if (count >= limits.roomsMax() && !rooms.containsKey(room)) {
            throw limit("rooms with members", count, LimitHitCounter.PRESENCE_ROOMS);
        }
    }

    private static SynapException limit(String what, long count, LimitHitCounter limit) {
        return limit.refuses(new SynapException(
                ErrorCode.LIMIT_REACHED, "there are " + count + " " + what + " (" + limit.label() + ")"));
    }

    private void leave(Bytes room, String member) {
        rooms.computeIfPresent(room, (name, roomState) -> {
            MemberState state = roomState.members.get(member);
            if (state != null && --state.connections == 0) {
                state.leavesAt = graceClock.getAsLong() + limits.graceMillis();
                await(name, state);
            }
            return roomState;
        });
    }

    private void await(Bytes room, MemberState state) {
        if (!state.queued) {
            state.queued = true;
            synchronized (leaving) {
                leaving.add(new Leaving(room, state, state.leavesAt));
            }
        }
    }

    /**
     * Removes members whose grace time has ended, up to {@link #SWEEP_MAX}.
     *
     * @return the number of removed members
     */
    public int sweep() {
        long now = graceClock.getAsLong();
        PresenceRelay present = relay;
        if ((present != null && present.isStale()) || now < noLeavesBefore) {
            return 0;
        }
        int left = 0;
        for (int looked = 0; looked < SWEEP_MAX; looked++) {
            Leaving due = nextDue(now);
            if (due == null) {
                return left;
            }
            left += end(due, now) ? 1 : 0;
        }
        return left;
    }

    private @Nullable Leaving nextDue(long now) {
        synchronized (leaving) {
            Leaving head = leaving.peek();
            return head != null && head.at <= now ? leaving.poll() : null;
        }
    }

    /** Removes a member unless it has a new connection; true if it was removed. */
    private boolean end(Leaving due, long now) {
        boolean[] ended = new boolean[1];
        rooms.computeIfPresent(due.room, (name, roomState) -> {
            MemberState state = due.state;
            state.queued = false;
            if (state.connections > 0 || state.mirrored || !state.equals(roomState.members.get(state.member))) {
                return roomState;
            }
            if (state.leavesAt > now) {
                // The member reconnected and left again.
                await(name, state);
                return roomState;
            }
            roomState.members.remove(state.member);
            var _ = total.decrementAndGet();
            ended[0] = true;
            notifyWatchers(roomState, state, false, 0);
            return roomState.isEmpty() ? null : roomState;
        });
        return ended[0];
    }

    /** @param leaderCount the leader's number of members, which is higher while a mirror is incomplete; 0 if there is none */
    private static void notifyWatchers(RoomState roomState, MemberState state, boolean joined, int leaderCount) {
        PresenceChange change =
                new PresenceChange(joined, state.toPresentMember(), Math.max(leaderCount, roomState.members.size()));
        roomState.watchers.forEach(each -> each.changed(change));
    }

    /**
     * Reports a room's changes to a watcher.
     *
     * @throws SynapException LIMIT_REACHED
     */
    public Hold watch(Bytes room, PresenceChangeListener watcher) {
        checkRoom(room);
        update(room, roomState -> roomState.watchers.add(watcher));
        PresenceRelay present = relay;
        return present == null ? watchHold(room, watcher) : present.watch(room, watchHold(room, watcher));
    }

    private Hold watchHold(Bytes room, PresenceChangeListener watcher) {
        return () -> update(room, roomState -> roomState.watchers.remove(watcher));
    }

    /**
     * A hold that changes nothing, for a subscriber that shares a {@link #watch} and has to learn of its refusal.
     *
     * @throws SynapException LIMIT_REACHED
     */
    Hold observe(Bytes room) {
        PresenceRelay present = relay;
        return present == null ? () -> {} : present.observe(room);
    }

    /** Reports the changes of a room to another node, which has checked the limit. */
    Hold watchRemote(Bytes room, PresenceChangeListener watcher) {
        update(room, roomState -> roomState.watchers.add(watcher));
        return watchHold(room, watcher);
    }

    void relay(PresenceRelay ofCluster) {
        relay = ofCluster;
    }

    /** See {@link PresenceRelay#registered}. */
    @Nullable
    CompletionStage<Void> registered() {
        PresenceRelay present = relay;
        return present == null ? null : present.registered();
    }

    boolean contains(Bytes room, String member) {
        boolean[] found = new boolean[1];
        update(room, roomState -> found[0] = roomState.members.containsKey(member));
        return found[0];
    }

    /** Copies a member of the leader. Watchers are told only if {@code announce} is set, and something has changed. */
    void mirror(Bytes room, PresentMember member, boolean announce, int leaderCount) {
        update(room, roomState -> {
            MemberState known = roomState.members.get(member.id());
            MemberState state = known == null ? add(roomState, member) : known;
            boolean changed = known == null || !state.info.equals(member.info());
            state.info = member.info();
            state.mirrored = true;
            if (changed && announce) {
                notifyWatchers(roomState, state, true, leaderCount);
            }
        });
    }

    void removeMirrored(Bytes room, String member, int leaderCount) {
        update(room, roomState -> {
            MemberState state = roomState.members.remove(member);
            if (state != null) {
                var _ = total.decrementAndGet();
                notifyWatchers(roomState, state, false, leaderCount);
            }
        });
    }

    void dropMirror(Bytes room) {
        update(room, roomState -> {
            var _ = total.addAndGet(-roomState.members.size());
            roomState.members.clear();
        });
    }

    /** Nobody leaves during the grace time from now on. Then the mirrored members leave that were not confirmed. */
    void restartGrace() {
        long now = graceClock.getAsLong();
        if (total.get() > 0) {
            noLeavesBefore = now + Math.max(FAILOVER_GRACE_MILLIS_MIN, limits.graceMillis());
        }
        for (Bytes room : rooms.keySet()) {
            update(
                    room,
                    roomState -> roomState.members.values().forEach(state -> {
                        state.mirrored = false;
                        state.leavesAt = now + limits.graceMillis();
                        await(room, state);
                    }));
        }
    }

    /**
     * Lists members of a room in the order of their IDs.
     *
     * @param after null for the first page
     */
    public List<PresentMember> list(Bytes room, @Nullable String after, int most) {
        List<PresentMember> page = new ArrayList<>();
        var _ = visit(room, after, most, page::add);
        return page;
    }

    /** As {@link #list}, with a visitor that runs under the room's lock. Returns the last ID; null if no member was visited. */
    @Nullable
    String visit(Bytes room, @Nullable String after, int most, Consumer<PresentMember> visitor) {
        @Nullable String[] last = new @Nullable String[1];
        rooms.computeIfPresent(room, (name, roomState) -> {
            var members = after == null ? roomState.members : roomState.members.tailMap(after, false);
            Iterator<MemberState> rest = members.values().iterator();
            for (int i = 0; i < most && rest.hasNext(); i++) {
                MemberState state = rest.next();
                last[0] = state.member;
                visitor.accept(state.toPresentMember());
            }
            return roomState;
        });
        return last[0];
    }

    /** The number of members of a room. */
    public int count(Bytes room) {
        int[] count = new int[1];
        rooms.computeIfPresent(room, (name, roomState) -> {
            count[0] = roomState.members.size();
            return roomState;
        });
        return count[0];
    }

    /** The number of members of all rooms. */
    public int total() {
        return total.get();
    }
}
