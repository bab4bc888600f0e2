package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.segment.WalSegmentHeader;
import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.SealedRoom;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each kind of file with each kind of damage on one member: no acknowledged write is lost, and the member returns as a voter. Each cell is
 * a test with a name such as {@code VOTE/EMPTY}, and {@code -Dsynap.cells=REGEX} selects cells.
 */
@Tag("nightly")
final class ClusterDamageMatrixTest {
    /** The files of a row are damaged together. The patterns match paths within the data directory. */
    private enum Row {
        /** The member and one other have the last writes, and that one returns last. */
        OPEN_RAFT_SEGMENT(RAFT + "current/log_inprogress_\\d+"),
        CLOSED_RAFT_SEGMENT(CLOSED_SEGMENT),
        VOTE(RAFT + "current/raft-meta"),
        CONFIGURATION(RAFT + "current/raft-meta\\.conf"),
        WAL(WAL_SEGMENT),
        SNAPSHOT(SNAPSHOT_FILE),
        MANIFEST("MANIFEST"),
        APPLIED_INDEX("AGREED"),
        REPLICA_STATE("REPLICA"),
        /** None of these needs a full sync, which would hide the damage to the others. */
        REPAIRED_IN_PLACE(
                HISTORY_FILE,
                "HISTORY_FILES",
                "CLOCK",
                "HASH_SEED",
                "FEATURE_LEVEL",
                "LOG_END",
                "LOCK",
                "token_secret",
                RAFT + "CONFIRMED",
                RAFT + "ACKNOWLEDGED",
                RAFT + "in_use\\.lock"),
        /** A Raft segment, a snapshot and a history file of the running leader, which a returning follower needs in turn. */
        RUNNING_LEADER;

        @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
        private final List<String> patterns;

        Row(String... patterns) {
            this.patterns = List.of(patterns);
        }
    }

    private record Cell(Row row, FileDamage damage, CompletableFuture<Boolean> result) {
        String name() {
            return row + "/" + damage;
        }
    }

    private static final String RAFT = "consensus/[^/]+/";
    private static final String CLOSED_SEGMENT = RAFT + "current/log_\\d+-\\d+";
    private static final String WAL_SEGMENT = "log-\\d+\\.segment";
    private static final String SNAPSHOT_FILE = "snapshot-\\d+\\.snapshot";
    private static final String HISTORY_FILE = "history/[^.]+";

    /** Quarantined and temporary files, and markers that a voter is about to delete. */
    private static final String TRANSIENT = "(damaged-\\d+|replaced|discarded)/.*|.*\\.(writing|preparing|tmp)"
            + "|JOINING|RETURNING|REPLACING|SYNCED|" + RAFT + "TORN";

    private static final int DAMAGED = 0;
    private static final int RAFT_SEGMENT_MEGABYTES = 8;
    private static final int RUNNING_LEADER_ATTEMPTS = 3;

    /** A cell mostly waits for timeouts, so several clusters share the cells. */
    private static final int CLUSTERS = Integer.getInteger("synap.clusters", 2);

    @TempDir
    Path folder;

    private final Queue<Cell> waiting = new ConcurrentLinkedQueue<>();
    private final ExecutorService threads = Executors.newFixedThreadPool(CLUSTERS);

    @TestFactory
    Stream<DynamicTest> fileCorruptionOnOneMemberLosesNoAcknowledgedWrite() {
        Pattern selected = Pattern.compile(System.getProperty("synap.cells", ""));
        List<Cell> cells = Stream.of(Row.values())
                .flatMap(row ->
                        Stream.of(FileDamage.values()).map(damage -> new Cell(row, damage, new CompletableFuture<>())))
                .filter(cell -> selected.matcher(cell.name()).find())
                .toList();
        assertThat(cells).as("the cells that synap.cells selects").isNotEmpty();
        waiting.addAll(cells);
        for (int i = 0; i < CLUSTERS; i++) {
            threads.execute(this::runCells);
        }
        return cells.stream().map(cell -> DynamicTest.dynamicTest(cell.name(), cell.result()::get));
    }

    @AfterEach
    void stop() {
        waiting.clear();
        threads.close();
    }

    /** The cell after a failed one gets a fresh cluster. */
    private void runCells() {
        for (Cell cell = waiting.poll(); cell != null; cell = waiting.poll()) {
            Cell running = cell;
            try (ClusterProcesses members = new ClusterProcesses(
                    Files.createTempDirectory(folder, "cluster"), "persistence.segment_bytes=4mb")) {
                DamagedCluster cluster = new DamagedCluster(members);
                for (Cell next = cell; next != null; next = waiting.poll()) {
                    running = next;
                    cluster.run(next.row(), next.damage());
                    next.result().complete(true);
                }
            } catch (IOException | RuntimeException | Error e) {
                running.result().completeExceptionally(new AssertionError(running.name() + ": " + e, e));
            }
        }
    }

    /** Three members and their acknowledged writes. Confined to one thread. */
    private static final class DamagedCluster {
        private static final String VALUE = "x".repeat(1_000);

        private final ClusterProcesses members;
        private final SealedRoom room;
        private final List<String> keys = new ArrayList<>();

        DamagedCluster(ClusterProcesses members) {
            this.members = members;
            members.awaitVoters();
            room = new SealedRoom("room", this::toLeader);
            room.append(this::toLeader, 1);
        }

        void run(Row row, FileDamage damage) throws IOException {
            createFiles(row);
            if (row == Row.RUNNING_LEADER) {
                damageRunningLeader(damage);
            } else if (row == Row.OPEN_RAFT_SEGMENT) {
                damageOneOfTwoCopies(row, damage);
            } else {
                members.awaitOnAll(write(), VALUE);
                members.get(DAMAGED).kill();
                damage(row, damage);
                members.start(DAMAGED);
            }
            // First, because awaitVoters would restart a member that has stopped.
            members.awaitOnAll(write(), VALUE);
            members.awaitVoters();
            for (int member = 0; member < ClusterProcesses.COUNT; member++) {
                assertHasAllWrites(member);
            }
            if (row == Row.REPAIRED_IN_PLACE) {
                assertThat(members.get(DAMAGED).log()).doesNotContain("joins the cluster again");
            }
        }

        /** Some files exist only after many writes, a full sync, a restart or some seconds. */
        private void createFiles(Row row) throws IOException {
            if (row == Row.CLOSED_RAFT_SEGMENT) {
                fillRaftSegments(1);
            } else if (row != Row.REPAIRED_IN_PLACE && !hasFilesOf(row)) {
                members.get(DAMAGED).kill();
                members.wipe(DAMAGED);
                members.awaitVoters();
            } else if (files(DAMAGED, "HISTORY_FILES").isEmpty()) {
                assertThat(members.get(DAMAGED).stop()).isZero();
                members.awaitVoters();
            }
            Eventually.untilAskingRarely(() -> hasFilesOf(row));
        }

        private boolean hasFilesOf(Row row) {
            return row.patterns.stream().noneMatch(each -> files(DAMAGED, each).isEmpty());
        }

        private void damage(Row row, FileDamage damage) throws IOException {
            List<Path> unknown = files(DAMAGED, ".*");
            unknown.removeAll(files(DAMAGED, TRANSIENT));
            Stream.of(Row.values())
                    .flatMap(each -> each.patterns.stream())
                    .forEach(each -> unknown.removeAll(files(DAMAGED, each)));
            assertThat(unknown).as("files that need a row in this matrix").isEmpty();
            for (String pattern : row.patterns) {
                List<Path> found = files(DAMAGED, pattern);
                assertThat(found).as(pattern).isNotEmpty();
                while (row == Row.WAL && FileDamage.contentBytes(found.getLast()) <= WalSegmentHeader.BYTES) {
                    // This segment is only prepared.
                    found.removeLast();
                }
                damage.applyTo(found.getLast());
            }
        }

        private void damageOneOfTwoCopies(Row row, FileDamage damage) throws IOException {
            int intact = members.awaitLeader() == 1 ? 1 : 2;
            int lagging = ClusterProcesses.COUNT - intact;
            members.get(lagging).kill();
            write();
            members.get(DAMAGED).kill();
            members.get(intact).kill();
            damage(row, damage);
            members.start(lagging);
            try {
                members.start(DAMAGED);
                // Only an entry that was not acknowledged yet can be removed, and then the member waits for all voters.
                assertThat(members.get(DAMAGED).log()).contains("votes only when all voters answer");
            } catch (IllegalStateException e) {
                assertThat(e).hasMessageContaining("the others have no leader");
            }
            members.start(intact);
            members.awaitLeader();
            members.startMissing();
        }

        /**
         * The follower needs no full sync if the intact member is elected, or if Ratis still caches the damaged segment.
         * Such an attempt tests nothing, so it is repeated.
         */
        private void damageRunningLeader(FileDamage damage) throws IOException {
            for (int attempt = 0; attempt < RUNNING_LEADER_ATTEMPTS; attempt++) {
                members.get(DAMAGED).kill();
                members.write("large", "");
                List<Path> earlier = files(1, ".*");
                earlier.addAll(files(2, ".*"));
                write();
                room.append(this::toLeader, 1);
                fillRaftSegments(5);
                int leader = members.awaitLeader();
                // Ratis caches the segment that the follower needs first, and the last ones.
                Path segment = filesSince(earlier, leader, CLOSED_SEGMENT).get(1);
                damage.applyTo(segment);
                damage.applyTo(filesSince(earlier, leader, SNAPSHOT_FILE).getLast());
                damage.applyTo(filesSince(earlier, leader, HISTORY_FILE).getLast());
                members.start(DAMAGED);
                if (catchesUpByFullSync(lastIndex(segment))) {
                    return;
                }
                // A restart detects the damage, so that the next attempt does not leave two members damaged.
                members.awaitVoters();
                members.get(leader).kill();
                members.awaitVoters();
            }
            throw new AssertionError("the damage has never caused a full sync" + members.logs());
        }

        /** Waits until the follower has finished a full sync, or has received the Raft log beyond the index. */
        private boolean catchesUpByFullSync(long index) {
            BooleanSupplier hasSynced = () -> members.get(DAMAGED).log().contains("restarts as a voter");
            try {
                Eventually.untilAskingRarely(() -> hasSynced.getAsBoolean()
                        || files(DAMAGED, CLOSED_SEGMENT).stream().anyMatch(each -> lastIndex(each) > index));
            } catch (AssertionError e) {
                throw new AssertionError("the follower does not get past entry " + index + members.logs(), e);
            }
            return hasSynced.getAsBoolean();
        }

        private static long lastIndex(Path closedSegment) {
            String name = closedSegment.toString();
            return Long.parseLong(name.substring(name.lastIndexOf('-') + 1));
        }

        /** Ends with a snapshot, so that later full syncs stay small. */
        private void fillRaftSegments(int count) {
            for (int i = 0; i < count * RAFT_SEGMENT_MEGABYTES; i++) {
                members.write("large", "x".repeat(1 << 20));
            }
            members.write("large", "");
            Eventually.untilAskingRarely(() -> "OK".equals(toLeader("SAVE")));
        }

        private String write() {
            // One hash slot, so that a member reads all keys with one command.
            keys.add("{key}" + keys.size());
            members.write(keys.getLast(), VALUE);
            return keys.getLast();
        }

        private void assertHasAllWrites(int member) {
            String[] exists = Stream.concat(Stream.of("EXISTS"), keys.stream()).toArray(String[]::new);
            Eventually.untilAskingRarely(() -> {
                Object count = members.callItself(member, exists);
                if (count instanceof Long) {
                    assertThat(count).as("the acknowledged keys on n%d", member).isEqualTo((long) keys.size());
                }
                return count instanceof Long;
            });
            SealedRoom.Redis own = command -> members.callItself(member, command);
            Eventually.untilAskingRarely(() -> room.read(own) instanceof List<?>);
            room.assertServedBy(own);
        }

        private @Nullable Object toLeader(String... command) {
            return members.call(members.awaitLeader(), command);
        }

        private List<Path> filesSince(List<Path> earlier, int member, String pattern) {
            return files(member, pattern).stream()
                    .filter(each -> !earlier.contains(each))
                    .toList();
        }

        /** The matching files of a member, in the order of the numbers in their names. */
        private List<Path> files(int member, String pattern) {
            Path data = members.data(member);
            return new ArrayList<>(walk(data.toFile())
                    .filter(each -> data.relativize(each).toString().matches(pattern))
                    .sorted(Comparator.comparingInt(
                                    (Path each) -> each.toString().length())
                            .thenComparing(Comparator.naturalOrder()))
                    .toList());
        }

        /** Unlike {@link Files#walk}, this tolerates files that a running member deletes. */
        private static Stream<Path> walk(File file) {
            return file.isFile()
                    ? Stream.of(file.toPath())
                    : Stream.of(Objects.requireNonNullElse(file.listFiles(), new File[0]))
                            .flatMap(DamagedCluster::walk);
        }
    }
}
