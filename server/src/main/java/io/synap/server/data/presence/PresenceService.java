package io.synap.server.data.presence;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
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
 * Tracks which members are present in each room. Presence is held only in memory, and is not logged.
 *
 * <p>A member joins with its first connection; each connection has a {@link Registration}. When the last one closes, a
 * grace time starts, so that a client can reconnect without leaving. {@link #removeExpiredMembers} removes the members whose grace
 * time has ended.
 *
 * <p>Thread-safe. A room is locked through its entry in a concurrent map. Watchers are notified under that lock, so
 * they see the room's changes in order, and must not block.
 *
 * <p>In a cluster, joins and watches pass through the {@link PresenceRelay}:
 *
 * <ul>
 *   <li>The leader has the authoritative state.
 *   <li>Another node mirrors the rooms that its clients use. It expires no member while it has no link to the leader.
 *   <li>After a failover, the nodes register their joins again. Members that are not confirmed within the grace time
 *       leave.
 * </ul>
 */
public final class PresenceService {
    /** Maximum number of members that one {@link #removeExpiredMembers} removes. */
    static final int EXPIRY_BATCH_MAX = 2_000;

    /** The time that other nodes have to register after a failover, if the grace time is shorter. */
    private static final long FAILOVER_GRACE_MILLIS_MIN = 1_000;

    /** A member of a room; guarded by the room's entry in the map. */
    private static final class MemberState {
        private final String member;
        private final long joinedMillis;
        private Bytes info = Bytes.EMPTY;
        private int connections;
        /** When the member leaves; meaningless while it has connections. */
        private long leavesAt;
        /** Whether {@link #pendingLeaves} contains the member. */
        private boolean isLeaveScheduled;

        /** Whether the current leader has reported the member, and will report its leave. */
        private boolean mirrored;

        private MemberState(String member, long joinedMillis) {
            this.member = member;
            this.joinedMillis = joinedMillis;
        }

        private PresentMember toPresentMember() {
            return new PresentMember(member, info, connections, joinedMillis);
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

    private record PendingLeave(Bytes room, MemberState state, long dueMillis) {}

    private final PresenceLimits limits;
    private final Clock clock;
    private final LongSupplier graceClock;
    private final ConcurrentHashMap<Bytes, RoomState> rooms = new ConcurrentHashMap<>();
    private final AtomicInteger totalMembers = new AtomicInteger();
    /**
     * The scheduled leaves in time order, since all members have the same grace time. Guarded by itself. It contains a
     * member at most once.
     */
    private final ArrayDeque<PendingLeave> pendingLeaves = new ArrayDeque<>();

    /** Null outside a cluster. */
    private volatile @Nullable PresenceRelay relay;

    /** The end of the grace time after a failover, before which no member is removed. */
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
    public interface Registration {
        /** Ends the registration. Idempotent and thread-safe. */
        void close();

        /**
         * Checks the leader's decision, which is known after {@link PresenceService#whenLeaderAcknowledged}.
         *
         * @throws SynapException LIMIT_REACHED if the leader has refused the registration
         */
        default void confirm() {}

        /**
         * Sets the listener that is called if a node lacks the heap for this registration. It runs on any thread,
         * possibly at once, and must not block.
         */
        default void onRefusal(Consumer<SynapException> listener) {}
    }

    static Registration closingOnce(Runnable closeAction) {
        AtomicBoolean open = new AtomicBoolean(true);
        return () -> {
            if (open.getAndSet(false)) {
                closeAction.run();
            }
        };
    }

    /**
     * Adds a connection of a member. Its info replaces the earlier one.
     *
     * @param info JSON, or empty
     * @throws SynapException INVALID_ARGUMENT if the ID or the info is too long or the ID is empty, LIMIT_REACHED
     */
    public Registration join(Bytes room, String member, Bytes info) {
        validate(member, info);
        PresentMember joining = new PresentMember(member, info, 1, clock.millis());
        PresenceRelay currentRelay = relay;
        return currentRelay == null
                ? applyJoin(room, joining, /* isRejoin= */ false)
                : currentRelay.join(room, joining);
    }

    /**
     * Applies a join to the authoritative state.
     *
     * @param isRejoin whether a former leader has accepted the join; then no limit applies, and an existing member
     *     keeps its info
     */
    Registration applyJoin(Bytes room, PresentMember member, boolean isRejoin) {
        if (!isRejoin) {
            RetainedHeapLimit.check();
            checkRoomLimit(room);
        }
        withRoomLocked(room, roomState -> {
            MemberState existing = roomState.members.get(member.id());
            if (existing == null && !isRejoin && roomState.members.size() >= limits.membersMax()) {
                throw limitReachedError(
                        "members of the room", roomState.members.size(), LimitHitCounter.PRESENCE_MEMBERS);
            }
            MemberState state = existing == null ? addMember(roomState, member) : existing;
            state.connections++;
            if (existing == null || (!isRejoin && !state.info.equals(member.info()))) {
                state.info = member.info();
                notifyWatchers(roomState, state, /* joined= */ true, 0);
            }
        });
        return closingOnce(() -> onConnectionClosed(room, member.id()));
    }

    private MemberState addMember(RoomState roomState, PresentMember member) {
        MemberState state = new MemberState(member.id(), member.sinceMillis());
        roomState.members.put(member.id(), state);
        var _ = totalMembers.incrementAndGet();
        return state;
    }

    /** Changes a room under its lock. */
    private void withRoomLocked(Bytes room, Consumer<RoomState> change) {
        rooms.compute(room, (_, found) -> {
            RoomState roomState = found == null ? new RoomState() : found;
            change.accept(roomState);
            return roomState.isEmpty() ? null : roomState;
        });
    }

    private static void validate(String member, Bytes info) {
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

    void checkRoomLimit(Bytes room) {
        long count = rooms.mappingCount();
        if (count >= limits.roomsMax() && !rooms.containsKey(room)) {
            throw limitReachedError("rooms with members", count, LimitHitCounter.PRESENCE_ROOMS);
        }
    }

    private static SynapException limitReachedError(String description, long count, LimitHitCounter limit) {
        return limit.recordRefusal(new SynapException(
                ErrorCode.LIMIT_REACHED, "there are " + count + " " + description + " (" + limit.label() + ")"));
    }

    private void onConnectionClosed(Bytes room, String member) {
        rooms.computeIfPresent(room, (name, roomState) -> {
            MemberState state = roomState.members.get(member);
            if (state != null && --state.connections == 0) {
                state.leavesAt = graceClock.getAsLong() + limits.graceMillis();
                scheduleLeave(name, state);
            }
            return roomState;
        });
    }

    private void scheduleLeave(Bytes room, MemberState state) {
        if (!state.isLeaveScheduled) {
            state.isLeaveScheduled = true;
            synchronized (pendingLeaves) {
                pendingLeaves.add(new PendingLeave(room, state, state.leavesAt));
            }
        }
    }

    /**
     * Removes members whose grace time has ended, up to {@link #EXPIRY_BATCH_MAX}.
     *
     * @return the number of removed members
     */
    public int removeExpiredMembers() {
        long now = graceClock.getAsLong();
        PresenceRelay currentRelay = relay;
        if ((currentRelay != null && currentRelay.mayHaveStaleMirrors()) || now < noLeavesBefore) {
            return 0;
        }
        int removed = 0;
        for (int examined = 0; examined < EXPIRY_BATCH_MAX; examined++) {
            PendingLeave due = pollDueLeave(now);
            if (due == null) {
                return removed;
            }
            removed += removeIfExpired(due, now) ? 1 : 0;
        }
        return removed;
    }

    private @Nullable PendingLeave pollDueLeave(long now) {
        synchronized (pendingLeaves) {
            PendingLeave head = pendingLeaves.peek();
            return head != null && head.dueMillis <= now ? pendingLeaves.poll() : null;
        }
    }

    /** Removes a member unless it has reconnected or is mirrored. Returns whether it was removed. */
    private boolean removeIfExpired(PendingLeave due, long now) {
        boolean[] removed = new boolean[1];
        rooms.computeIfPresent(due.room, (name, roomState) -> {
            MemberState state = due.state;
            state.isLeaveScheduled = false;
            if (state.connections > 0 || state.mirrored || !state.equals(roomState.members.get(state.member))) {
                return roomState;
            }
            if (state.leavesAt > now) {
                // The member reconnected and left again.
                scheduleLeave(name, state);
                return roomState;
            }
            roomState.members.remove(state.member);
            var _ = totalMembers.decrementAndGet();
            removed[0] = true;
            notifyWatchers(roomState, state, /* joined= */ false, 0);
            return roomState.isEmpty() ? null : roomState;
        });
        return removed[0];
    }

    /**
     * Reports a join or leave to the room's watchers.
     *
     * @param leaderMemberCount the room's member count on the leader, which is higher while the local mirror is
     *     incomplete; 0 if unknown
     */
    private static void notifyWatchers(RoomState roomState, MemberState state, boolean joined, int leaderMemberCount) {
        PresenceChange change = new PresenceChange(
                joined, state.toPresentMember(), Math.max(leaderMemberCount, roomState.members.size()));
        roomState.watchers.forEach(listener -> listener.onChange(change));
    }

    /**
     * Reports a room's changes to a watcher.
     *
     * @throws SynapException LIMIT_REACHED
     */
    public Registration watch(Bytes room, PresenceChangeListener listener) {
        checkRoomLimit(room);
        withRoomLocked(room, roomState -> roomState.watchers.add(listener));
        PresenceRelay currentRelay = relay;
        return currentRelay == null
                ? watchRegistration(room, listener)
                : currentRelay.watch(room, watchRegistration(room, listener));
    }

    private Registration watchRegistration(Bytes room, PresenceChangeListener listener) {
        return () -> withRoomLocked(room, roomState -> roomState.watchers.remove(listener));
    }

    /**
     * Registers a subscriber that watches a room without joining it. The registration only reports whether the leader
     * or this node has refused the room's shared {@link #watch}.
     *
     * @throws SynapException LIMIT_REACHED
     */
    Registration registerObserver(Bytes room) {
        PresenceRelay currentRelay = relay;
        return currentRelay == null ? () -> {} : currentRelay.registerObserver(room);
    }

    /** Like {@link #watch}, on the leader and on behalf of a follower, which has already checked the room limit. */
    Registration watchForFollower(Bytes room, PresenceChangeListener listener) {
        withRoomLocked(room, roomState -> roomState.watchers.add(listener));
        return watchRegistration(room, listener);
    }

    void setRelay(PresenceRelay clusterRelay) {
        relay = clusterRelay;
    }

    /**
     * Returns a stage that completes when the leader has processed this node's joins and watches; null if there is
     * nothing to wait for.
     */
    @Nullable
    CompletionStage<Void> whenLeaderAcknowledged() {
        PresenceRelay currentRelay = relay;
        return currentRelay == null ? null : currentRelay.registered();
    }

    boolean contains(Bytes room, String member) {
        boolean[] found = new boolean[1];
        withRoomLocked(room, roomState -> found[0] = roomState.members.containsKey(member));
        return found[0];
    }

    /**
     * Mirrors a member that the leader has reported. Watchers are notified only if {@code announce} is set and the
     * member has changed.
     */
    void mirrorMember(Bytes room, PresentMember member, boolean announce, int leaderMemberCount) {
        withRoomLocked(room, roomState -> {
            MemberState existing = roomState.members.get(member.id());
            MemberState state = existing == null ? addMember(roomState, member) : existing;
            boolean changed = existing == null || !state.info.equals(member.info());
            state.info = member.info();
            state.mirrored = true;
            if (changed && announce) {
                notifyWatchers(roomState, state, /* joined= */ true, leaderMemberCount);
            }
        });
    }

    void removeMirrored(Bytes room, String member, int leaderMemberCount) {
        withRoomLocked(room, roomState -> {
            MemberState state = roomState.members.remove(member);
            if (state != null) {
                var _ = totalMembers.decrementAndGet();
                notifyWatchers(roomState, state, /* joined= */ false, leaderMemberCount);
            }
        });
    }

    void dropMirror(Bytes room) {
        withRoomLocked(room, roomState -> {
            var _ = totalMembers.addAndGet(-roomState.members.size());
            roomState.members.clear();
        });
    }

    /**
     * Restarts the grace time after a failover. No member leaves during it; afterwards, the mirrored members that were
     * not confirmed leave.
     */
    void startFailoverGracePeriod() {
        long now = graceClock.getAsLong();
        if (totalMembers.get() > 0) {
            noLeavesBefore = now + Math.max(FAILOVER_GRACE_MILLIS_MIN, limits.graceMillis());
        }
        for (Bytes room : rooms.keySet()) {
            withRoomLocked(
                    room,
                    roomState -> roomState.members.values().forEach(state -> {
                        state.mirrored = false;
                        state.leavesAt = now + limits.graceMillis();
                        scheduleLeave(room, state);
                    }));
        }
    }

    /**
     * Lists members of a room in the order of their IDs.
     *
     * @param after null for the first page
     */
    public List<PresentMember> list(Bytes room, @Nullable String after, int countMax) {
        List<PresentMember> page = new ArrayList<>();
        var _ = visit(room, after, countMax, page::add);
        return page;
    }

    /**
     * Like {@link #list}, with a visitor that runs under the room's lock. Returns the last ID; null if no member was
     * visited.
     */
    @Nullable
    String visit(Bytes room, @Nullable String after, int countMax, Consumer<PresentMember> visitor) {
        @Nullable String[] last = new @Nullable String[1];
        rooms.computeIfPresent(room, (name, roomState) -> {
            var members = after == null ? roomState.members : roomState.members.tailMap(after, false);
            Iterator<MemberState> iterator = members.values().iterator();
            for (int i = 0; i < countMax && iterator.hasNext(); i++) {
                MemberState state = iterator.next();
                last[0] = state.member;
                visitor.accept(state.toPresentMember());
            }
            return roomState;
        });
        return last[0];
    }

    /** The number of members of a room. */
    public int memberCount(Bytes room) {
        int[] count = new int[1];
        rooms.computeIfPresent(room, (name, roomState) -> {
            count[0] = roomState.members.size();
            return roomState;
        });
        return count[0];
    }

    /** The number of members of all rooms. */
    public int totalMembers() {
        return totalMembers.get();
    }
}
