package io.synap.replication.raft;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The membership state of this server, and the marker files that preserve it across a restart. Thread-safe: one thread
 * joins, and any thread may report a removal. Ratis tracks whether a voter is leader or follower.
 *
 * <p>The data directory decides the initial state; the first line that matches applies:
 *
 * <pre>
 * CATCHING_UP  a Raft log and the file JOINING
 * RECOVERING   a Raft log, or the data that the cluster is bootstrapped with
 * SYNCED       an applied index
 * EMPTY        none of these
 * </pre>
 *
 * <p>These are all transitions:
 *
 * <pre>
 * EMPTY        to VOTER        promote       it has bootstrapped the cluster with the other initial voters
 * SYNCED       to CATCHING_UP  startCatchUp  there is a vacancy; writes JOINING
 * CATCHING_UP  to VOTER        promote       it has applied the configuration that lists it; deletes the markers
 * RECOVERING   to VOTER        resume        its log was not rolled back, and Ratis has started
 * VOTER        to REMOVED      onRemoved     the leader's configuration does not list it
 * any initial state
 *              to REJECTED     onRemoved     the same, before it was a voter
 * REJECTED     to REMOVED      promote, resume: the removal raced with that step
 * </pre>
 *
 * <p>A full sync runs without a Raft node, and so without this object: the server restarts as a replica, stays a spare
 * while there is no vacancy, and restarts again. It continues as SYNCED, or with its Raft log if the cluster still
 * lists it. A server does a full sync if it:
 *
 * <ul>
 *   <li>is EMPTY and joins an existing cluster;
 *   <li>is SYNCED, but finds no vacancy or has the data of another cluster;
 *   <li>lags, has diverged, or is REJECTED;
 *   <li>is REMOVED because a spare replaced it. Any other removal stops the server.
 * </ul>
 */
final class MemberStateMachine {
    enum State {
        /**
         * The server has no data. It may have lost acknowledged entries, so it votes only in a cluster that is being
         * bootstrapped.
         */
        EMPTY,
        /** The server has completed a full sync from another member. */
        SYNCED,
        /** The server accepts the leader's entries, but does not vote. */
        CATCHING_UP,
        /** A voter whose Raft node is starting. */
        RECOVERING,
        VOTER,
        /** The server was removed from the Raft group before it became a voter. */
        REJECTED,
        /** A former voter. */
        REMOVED
    }

    /** Adds the Raft group to the local Ratis server. */
    @FunctionalInterface
    interface GroupJoin {
        void run() throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(MemberStateMachine.class);

    /** Marker file that exists from before the server accepts entries until it has the entry that makes it a voter. */
    private static final String JOINING = "JOINING";
    /** Marker file that exists while a voter that has lost its data rejoins. */
    private static final String RETURNING = "RETURNING";
    /** Marker file of a spare that has found a lost voter, with the number of voters before its removal. */
    private static final String REPLACING = "REPLACING";

    private static final String REPLACING_HEADER = "synap-replacing 1\n";

    /** Marker file with the cluster id of the last full sync. It exists until the server is a voter. */
    private static final String SYNCED_WITH = "SYNCED";

    private final FileStore files;
    private final Path directory;
    private final AtomicReference<State> state;

    MemberStateMachine(FileStore files, Path directory, boolean hasRaftLog, @Nullable AppliedIndex appliedIndex)
            throws IOException {
        this.files = files;
        this.directory = directory;
        State initial;
        if (hasRaftLog && files.exists(directory.resolve(JOINING))) {
            initial = State.CATCHING_UP;
        } else if (hasRaftLog || AppliedIndex.BOOTSTRAP.equals(appliedIndex)) {
            initial = State.RECOVERING;
        } else {
            initial = appliedIndex == null ? State.EMPTY : State.SYNCED;
        }
        this.state = new AtomicReference<>(initial);
    }

    State state() {
        return state.get();
    }

    /** Whether this server has added the Raft group, so that the leader can send it entries. */
    boolean hasRaftGroup() {
        return !isIn(State.EMPTY, State.SYNCED);
    }

    /**
     * Whether this server has become a voter. Until then, the index that other members have recorded as acknowledged
     * under its name may refer to an earlier data directory.
     */
    boolean wasPromoted() {
        return isIn(State.VOTER, State.REMOVED);
    }

    /**
     * Adds the Raft group and enters CATCHING_UP. If {@code join} fails, the state is unchanged and the call can be
     * retried.
     */
    void startCatchUp(GroupJoin join) throws IOException {
        requireState(State.SYNCED, State.REJECTED);
        ChecksummedTextFile.write(files, directory, JOINING, "synap-joining 1\n");
        join.run();
        state.compareAndSet(State.SYNCED, State.CATCHING_UP);
    }

    /** Makes a server that has bootstrapped or joined the cluster a voter, and deletes its marker files. */
    void promote() throws IOException {
        requireState(State.EMPTY, State.CATCHING_UP, State.REJECTED);
        deleteMarkers(files, directory);
        becomeVoter();
    }

    /** Makes a restarted voter active again. */
    void resume() {
        requireState(State.RECOVERING, State.REJECTED);
        becomeVoter();
    }

    void onRemoved() {
        state.updateAndGet(from -> switch (from) {
            case EMPTY, SYNCED, CATCHING_UP, RECOVERING, REJECTED -> State.REJECTED;
            case VOTER, REMOVED -> State.REMOVED;
        });
    }

    /**
     * Records that this server leaves the voters for a full sync, so that it is promoted again even if it is configured
     * as a spare. The state is unchanged.
     */
    void markReturning() throws IOException {
        ChecksummedTextFile.write(files, directory, RETURNING, "synap-returning 1\n");
    }

    static boolean isReturning(FileStore files, Path directory) throws IOException {
        return files.exists(directory.resolve(RETURNING));
    }

    /** Records that one of this many voters is due for replacement. */
    static void markReplacing(FileStore files, Path directory, int voterCount) throws IOException {
        ChecksummedTextFile.write(files, directory, REPLACING, REPLACING_HEADER + voterCount + "\n");
    }

    /** Returns the number of voters that an unfinished replacement must restore; 0 if there is none. */
    static int voterCountToRestore(FileStore files, Path directory) throws IOException {
        Path marker = directory.resolve(REPLACING);
        try {
            return files.exists(marker)
                    ? Integer.parseInt(ChecksummedTextFile.read(files, marker)
                            .replace(REPLACING_HEADER, "")
                            .strip())
                    : 0;
        } catch (CorruptDataException | NumberFormatException e) {
            LOG.warn("{} is damaged, so this server does not finish replacing a voter: {}", marker, e.getMessage());
            cancelReplacement(files, directory);
            return 0;
        }
    }

    static void cancelReplacement(FileStore files, Path directory) throws IOException {
        files.delete(directory.resolve(REPLACING));
        files.syncDirectory(directory);
    }

    /** Records the cluster of a completed full sync. Without a Raft log, nothing else in the directory names it. */
    static void markSynced(FileStore files, Path directory, String clusterId) throws IOException {
        ChecksummedTextFile.write(files, directory, SYNCED_WITH, syncedText(clusterId));
    }

    /** Whether the data is not known to be that of this cluster, so that the server must not accept its entries. */
    boolean needsFullSync(String clusterId) throws IOException {
        return isIn(State.EMPTY) || (isIn(State.SYNCED) && !isSyncedWith(files, directory, clusterId));
    }

    /** Whether {@link #markSynced} has recorded this cluster. */
    static boolean isSyncedWith(FileStore files, Path directory, String clusterId) throws IOException {
        Path marker = directory.resolve(SYNCED_WITH);
        try {
            return files.exists(marker)
                    && ChecksummedTextFile.read(files, marker).equals(syncedText(clusterId));
        } catch (CorruptDataException e) {
            LOG.warn("the full sync is repeated, because its marker is damaged: {}", e.describe());
            return false;
        }
    }

    private static String syncedText(String clusterId) {
        return "synap-synced 1\n" + clusterId + "\n";
    }

    /** Deletes the marker files, so that the directory starts as a voter. */
    static void deleteMarkers(FileStore files, Path directory) throws IOException {
        for (String name : List.of(RETURNING, REPLACING, JOINING, SYNCED_WITH)) {
            if (files.exists(directory.resolve(name))) {
                files.delete(directory.resolve(name));
            }
        }
        files.syncDirectory(directory);
    }

    private void becomeVoter() {
        state.updateAndGet(from -> from == State.REJECTED ? State.REMOVED : State.VOTER);
    }

    private boolean isIn(State... states) {
        return List.of(states).contains(state());
    }

    private void requireState(State... legal) {
        if (!isIn(legal)) {
            throw new IllegalStateException(
                    "this member is " + state() + ", and the transition needs one of " + List.of(legal));
        }
    }
}
