package io.synap.replication.tiering;

import static io.synap.replication.tiering.HistoryNode.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.DataDirectory;
import io.synap.replication.SeededTestRunner;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.doctor.IntegrityReport;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Cuts the power while events are sealed, merged, trimmed, erased and backed up. Each start must find a state that is not older than the last sync. */
class HistoryPowerCutTest {
    private static final int CUTS = 6;

    @Test
    void fsyncedStreamEventsSurviveSimulatedPowerLoss() {
        SeededTestRunner.run(TestEffort.of(2, 6), seed -> new Schedule(seed).run());
    }

    @Test
    @Tag("nightly")
    void fsyncedStreamEventsSurviveSimulatedPowerLossWith300RandomSeeds() {
        SeededTestRunner.run(300, seed -> new Schedule(seed).run());
    }

    private static final class Schedule {
        private final Random random;
        private final SimulatedFileStore files = new SimulatedFileStore().syncingDirectoriesSeparately();
        /** The ids in the room after each number of operations. */
        private final List<List<Long>> states = new ArrayList<>(List.of(List.of()));

        private int synced;
        private long lastId;
        private int backups;
        private Path backup = Path.of("/none");
        private List<Long> backedUp = List.of();

        Schedule(long seed) {
            random = new Random(seed);
        }

        void run() {
            try {
                for (int cut = 0; cut < CUTS; cut++) {
                    HistoryNode node = new HistoryNode(files, random.nextLong());
                    verifyRecovered(node);
                    files.cutPowerAfter(random.nextInt(400));
                    work(node);
                    node.abandon();
                    files.restorePower(random);
                    verifyFiles();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private void verifyRecovered(HistoryNode node) {
            int recovered = node.operations();
            assertThat(recovered).isBetween(synced, states.size() - 1);
            states.subList(recovered + 1, states.size()).clear();
            synced = recovered;
            assertThat(node.historyFiles.missingOrDamagedFiles()).isEmpty();
            assertThat(node.ids()).isEqualTo(states.getLast());
        }

        private void verifyFiles() throws IOException {
            IntegrityReport report = new DataDirectoryDoctor(files, Clock.systemUTC(), random).examine(DIRECTORY);
            assertThat(report.isRepairable() || report.lacksHistory())
                    .as(report.describe())
                    .isFalse();
            if (ManifestFile.exists(files, backup) && !files.exists(backup.resolve(DataDirectory.UNFINISHED))) {
                try (HistoryNode copy = new HistoryNode(files.copy(), backup, true, 1)) {
                    assertThat(copy.ids()).isEqualTo(backedUp);
                }
            }
        }

        private void work(HistoryNode node) throws IOException {
            try {
                if (states.size() == 1) {
                    states.add(List.of());
                    node.create();
                }
                while (files.hasPower()) {
                    step(node);
                }
            } catch (IOException | RuntimeException e) {
                if (files.hasPower()) {
                    throw e;
                }
            }
        }

        private void step(HistoryNode node) throws IOException {
            List<Long> ids = new ArrayList<>(states.getLast());
            switch (random.nextInt(22)) {
                case 16, 17, 18, 19 -> {
                    ids.add(++lastId);
                    states.add(ids);
                    node.append(lastId);
                    states.add(ids);
                    var _ = node.sealWhole();
                }
                case 20, 21 -> {
                    states.add(ids);
                    if (node.merge() == null) {
                        states.removeLast();
                    }
                }
                case 0, 1, 2, 3 -> {
                    for (int i = 0; i < 12; i++) {
                        ids.add(++lastId);
                        states.add(List.copyOf(ids));
                        node.append(lastId);
                    }
                }
                case 4, 5, 6, 7, 8 -> {
                    // The operation can be in the log although the call fails.
                    states.add(ids);
                    if ((random.nextInt(3) > 0 ? node.seal() : node.reseal()) == null) {
                        states.removeLast();
                    }
                }
                case 9 -> {
                    if (ids.size() > 50) {
                        int length = random.nextInt(10, 50);
                        states.add(ids.subList(ids.size() - length, ids.size()));
                        node.trimTo(length);
                    }
                }
                case 10 -> {
                    if (!ids.isEmpty()) {
                        long id = ids.remove(random.nextInt(ids.size()));
                        states.add(ids);
                        node.remove(id);
                    }
                }
                case 11 -> {
                    var _ = node.historyFiles.step();
                }
                case 12 -> {
                    backup = Path.of("/backup-" + ++backups);
                    backedUp = ids;
                    assertThat(node.backup(backup).warnings()).isEmpty();
                }
                case 13 -> {
                    node.syncLog();
                    synced = states.size() - 1;
                }
                default -> node.snapshot();
            }
        }
    }
}
