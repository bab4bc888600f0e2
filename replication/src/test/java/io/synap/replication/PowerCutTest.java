package io.synap.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.HashSlots;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.doctor.IntegrityReport;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Random writes, snapshots, power cuts, kills, repairs and copies, each followed by a start. */
final class PowerCutTest {
    private static final int SHARDS_USED = 5;

    /** Records the expected content of each shard after each sequence number. */
    private static final class Witness {
        private final List<List<String>> states = new ArrayList<>();
        private final long[] acknowledged = new long[SHARDS_USED];
        private final List<long[]> pairs = new ArrayList<>();

        Witness() {
            String empty = new FakeStateMachine().content(0);
            for (int shard = 0; shard < SHARDS_USED; shard++) {
                states.add(new ArrayList<>(List.of(empty)));
            }
        }

        void saw(TestNode node, int shard) {
            states.get(shard).add(node.state().content(shard));
        }

        void acknowledge(TestNode node) {
            for (int shard = 0; shard < SHARDS_USED; shard++) {
                acknowledged[shard] = node.state().operations(shard);
            }
        }

        /** Checks a recovered state: it must be an earlier state that contains everything acknowledged. */
        void check(TestNode node) {
            for (int shard = 0; shard < SHARDS_USED; shard++) {
                int sequence = (int) node.state().operations(shard);
                List<String> seen = states.get(shard);
                assertThat(sequence).isBetween((int) acknowledged[shard], seen.size() - 1);
                assertThat(node.state().content(shard)).isEqualTo(seen.get(sequence));
                seen.subList(sequence + 1, seen.size()).clear();
            }
            for (int shard = SHARDS_USED; shard < HashSlots.SHARDS; shard++) {
                assertThat(node.state().operations(shard)).isZero();
            }
            for (long[] pair : pairs) {
                boolean first = node.state().operations((int) pair[0]) >= pair[1];
                boolean second = node.state().operations((int) pair[2]) >= pair[3];
                assertThat(first).as("both halves of one record").isEqualTo(second);
            }
            pairs.clear();
        }
    }

    /** A server with all its restarts, and its current directory. */
    private static final class Server {
        private final SimulatedFileStore files = new SimulatedFileStore();
        private final FsyncPolicy policy;
        private final Random random;
        private Path directory = TestNode.DIRECTORY;
        private int copies;

        Server(FsyncPolicy policy, Random random) {
            this.policy = policy;
            this.random = random;
        }

        /** A start that may be interrupted by a power cut too. */
        TestNode start() throws IOException {
            while (true) {
                if (random.nextInt(4) == 0) {
                    files.cutPowerAfter(random.nextInt(20));
                }
                try {
                    TestNode node = new TestNode(directory, files, options(), random.nextLong());
                    files.cutPowerAfter(Long.MAX_VALUE);
                    if (files.hasPower()) {
                        return node;
                    }
                    // The power cut affected the node's threads after the start had returned.
                    node.abandon();
                    files.restorePower(new Random(random.nextLong()));
                } catch (UnusableDataDirectoryException e) {
                    throw e;
                } catch (IOException e) {
                    files.restorePower(new Random(random.nextLong()));
                }
            }
        }

        private PersistenceOptions options() {
            long snapshotBytes = random.nextBoolean() ? Long.MAX_VALUE : 1 + random.nextInt(60_000);
            return TestNode.options(policy, new SnapshotOptions(snapshotBytes, 0, 0, 3));
        }

        /** The maintenance of a stopped server's files by an administrator. It must not lose an operation. */
        void maintain() throws IOException {
            Path target = Path.of("/copy" + ++copies);
            switch (random.nextInt(6)) {
                case 0 ->
                    untilDone(() -> {
                        IntegrityReport report =
                                new DataDirectoryDoctor(files, Clock.systemUTC(), random).repair(directory);
                        assertThat(report.isDamaged()).as(report.describe()).isFalse();
                    });
                case 1 -> copy(target, () -> BackupCreator.create(directory, files, target));
                case 2 -> {
                    Path backup = Path.of("/backup" + copies);
                    copy(backup, () -> BackupCreator.create(directory, files, backup));
                    copy(target, () -> BackupRestorer.restore(backup, target, files, Clock.systemUTC(), random));
                }
                default -> {}
            }
        }

        private void copy(Path target, Work copying) throws IOException {
            untilDone(() -> {
                boolean whole =
                        ManifestFile.exists(files, target) && !files.exists(target.resolve(DataDirectory.UNFINISHED));
                if (!whole) {
                    copying.run();
                }
            });
            directory = target;
        }

        /** Repeats the work until no power cut interrupts it. */
        private void untilDone(Work work) throws IOException {
            while (true) {
                if (random.nextBoolean()) {
                    files.cutPowerAfter(random.nextInt(30));
                }
                try {
                    work.run();
                    files.cutPowerAfter(Long.MAX_VALUE);
                    return;
                } catch (IOException e) {
                    if (files.hasPower()) {
                        throw e;
                    }
                    files.restorePower(new Random(random.nextLong()));
                }
            }
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    @ParameterizedTest
    @EnumSource(FsyncPolicy.class)
    void fsyncedWritesSurviveSimulatedPowerLoss(FsyncPolicy policy) {
        SeededTestRunner.run(TestEffort.of(4, 15), seed -> live(policy, seed));
    }

    @ParameterizedTest
    @EnumSource(FsyncPolicy.class)
    @Tag("nightly")
    void fsyncedWritesSurviveSimulatedPowerLossWith300RandomSeeds(FsyncPolicy policy) {
        SeededTestRunner.run(300, seed -> live(policy, seed));
    }

    private static void live(FsyncPolicy policy, long seed) {
        Random random = new Random(seed);
        Server server = new Server(policy, random);
        SimulatedFileStore files = server.files;
        Witness witness = new Witness();
        try {
            for (int life = 0; life < 6; life++) {
                TestNode node = server.start();
                witness.check(node);
                witness.acknowledge(node);
                if (random.nextInt(100) == 0) {
                    // The disk is full for this many attempts to write.
                    AtomicInteger left = new AtomicInteger(1 + random.nextInt(5));
                    files.fillUpFor(path -> left.getAndDecrement() > 0);
                }
                boolean cut = random.nextInt(3) > 0;
                if (cut) {
                    files.cutPowerAfter(random.nextInt(60));
                }
                work(node, witness, random);
                end(node, files, witness, cut, random);
                files.fillUpFor(path -> false);
                server.maintain();
            }
            try (TestNode node = server.start()) {
                witness.check(node);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void work(TestNode node, Witness witness, Random random) {
        try {
            int steps = random.nextInt(80);
            for (int step = 0; step < steps; step++) {
                long position = write(node, witness, random);
                if (random.nextInt(8) == 0 && node.awaitSynced(position)) {
                    witness.acknowledge(node);
                }
                if (random.nextInt(40) == 0) {
                    node.persistence()
                            .snapshots()
                            .requestSnapshot()
                            .exceptionally(e -> null)
                            .join();
                }
            }
        } catch (IllegalStateException e) {
            assertThat(node.log().failed()).isTrue();
        }
    }

    private static long write(TestNode node, Witness witness, Random random) {
        String key = "key" + random.nextInt(10);
        byte[] value = new byte[random.nextInt(12) == 0 ? 5000 : random.nextInt(200)];
        random.nextBytes(value);
        int shard = random.nextInt(SHARDS_USED);
        if (random.nextInt(5) > 0) {
            long position = node.set(shard, key, value);
            witness.saw(node, shard);
            return position;
        }
        int other = (shard + 1) % SHARDS_USED;
        long position = node.setBoth(shard, other, key, value);
        witness.saw(node, shard);
        witness.saw(node, other);
        witness.pairs.add(new long[] {
            shard, node.state().operations(shard), other, node.state().operations(other)
        });
        return position;
    }

    private static void end(TestNode node, SimulatedFileStore files, Witness witness, boolean cut, Random random)
            throws IOException {
        if (cut) {
            files.cutPower();
            node.abandon();
            files.restorePower(new Random(random.nextLong()));
            return;
        }
        if (random.nextBoolean()) {
            files.killProcess();
        } else if (random.nextBoolean()) {
            files.cutPowerAfter(random.nextInt(12));
        }
        try {
            node.close();
            witness.acknowledge(node);
        } catch (IOException e) {
            // The process was killed, or a power cut interrupted the close.
        }
        files.cutPowerAfter(Long.MAX_VALUE);
        if (!files.hasPower()) {
            files.restorePower(new Random(random.nextLong()));
        }
    }

    /** The value size makes the last WAL mark span two sectors, with the end record in the second sector. */
    @Test
    void powerLossDuringShutdownNeverPreventsTheNextStartup() throws IOException {
        Random random = new Random(7);
        for (int seed = 0; seed < 60; seed++) {
            SimulatedFileStore files = new SimulatedFileStore();
            TestNode node = new TestNode(files, FsyncPolicy.ALWAYS, seed);
            node.awaitSynced(node.set(3, "a", new byte[369]));
            AwaitConditions.awaitTrue(
                    () -> node.log().writtenFilePosition().isAfter(node.log().syncedFilePosition()));
            files.cutPowerAfter(seed % 4);
            node.abandon();
            files.restorePower(new Random(random.nextLong()));
            try (TestNode after = new TestNode(files, FsyncPolicy.ALWAYS, 1)) {
                assertThat(after.state().operations(3)).isEqualTo(1);
            }
        }
    }

    @Test
    void cleanShutdownPersistsUnsyncedWrites() throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            assertThat(node.persistence().recovery().describe())
                    .contains("nothing to recover")
                    .doesNotContain("closed");
            node.set(3, "a", new byte[10]);
        }
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 2)) {
            assertThat(node.state().operations(3)).isEqualTo(1);
            assertThat(node.persistence().recovery().describe()).contains("had been closed");
        }
    }
}
