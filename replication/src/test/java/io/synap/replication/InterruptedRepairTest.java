package io.synap.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.HashSlots;
import io.synap.replication.backup.BackupCreator;
import io.synap.replication.backup.BackupRestorer;
import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.testoutput.TestEffort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Repairs and restores that are interrupted by a power cut at every step: repeating them gives the same result as an
 * uninterrupted one.
 */
final class InterruptedRepairTest {
    private static final Path DIRECTORY = TestNode.DIRECTORY;

    /** An operation on a stopped server's files. */
    private interface Work {
        void on(SimulatedFileStore files) throws IOException;
    }

    @Test
    void dataDirectoryRepairInterruptedAtAnyStepSucceedsWhenRerun() {
        SeededTestRunner.run(TestEffort.of(4, 10), seed -> {
            Random random = new Random(seed);
            try {
                SimulatedFileStore files = used(random);
                String damage = damage(files, random);
                Work repair =
                        each -> new DataDirectoryDoctor(each, Clock.systemUTC(), new Random(seed)).repair(DIRECTORY);
                cutAtEveryStep(files, repair, damage);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    @Test
    void backupRestoreInterruptedAtAnyStepSucceedsWhenRerun() {
        Path backup = Path.of("/backup");
        SeededTestRunner.run(TestEffort.of(3, 10), seed -> {
            try {
                SimulatedFileStore files = used(new Random(seed));
                BackupCreator.create(DIRECTORY, files, backup);
                for (String name : files.list(DIRECTORY)) {
                    files.delete(DIRECTORY.resolve(name));
                }
                files.syncDirectory(DIRECTORY);
                Work restore = each -> {
                    boolean whole = ManifestFile.exists(each, DIRECTORY)
                            && !each.exists(DIRECTORY.resolve(DataDirectory.UNFINISHED));
                    if (!whole) {
                        BackupRestorer.restore(backup, DIRECTORY, each, Clock.systemUTC(), new Random(seed));
                    }
                };
                cutAtEveryStep(files, restore, "restore");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    /** A directory that servers have used; the last one was closed or killed. */
    private static SimulatedFileStore used(Random random) throws IOException {
        SimulatedFileStore files = new SimulatedFileStore();
        for (int life = 1 + random.nextInt(3); life > 0; life--) {
            TestNode node = new TestNode(files, FsyncPolicy.EVERYSEC, random.nextLong());
            for (int step = random.nextInt(60); step > 0; step--) {
                node.set(random.nextInt(5), "key" + random.nextInt(9), new byte[random.nextInt(400)]);
                if (random.nextInt(15) == 0) {
                    node.persistence().snapshots().requestSnapshot().join();
                }
            }
            if (random.nextInt(3) == 0) {
                files.killProcess();
                node.abandon();
            } else {
                node.close();
            }
        }
        return files;
    }

    /** Deletes or changes a file; returns a description. */
    private static String damage(SimulatedFileStore files, Random random) throws IOException {
        List<String> names = files.list(DIRECTORY).stream()
                .filter(name -> !name.equals(NodePersistence.LOCK))
                .toList();
        String name = names.get(random.nextInt(names.size()));
        Path victim = DIRECTORY.resolve(name);
        int bits = files.content(victim).length * 8;
        int kind = random.nextInt(3);
        if (kind == 0 && bits > 0) {
            files.flip(victim, random.nextInt(bits));
            return "a bit flipped in " + name;
        }
        for (String each : kind == 1 ? List.of(name) : names) {
            if (kind == 1 || WalSegmentNames.isSegment(each)) {
                files.delete(DIRECTORY.resolve(each));
            }
        }
        files.syncDirectory(DIRECTORY);
        return kind == 1 ? name + " deleted" : "the log deleted";
    }

    private static void cutAtEveryStep(SimulatedFileStore before, Work work, String what) throws IOException {
        SimulatedFileStore whole = before.copy();
        work.on(whole);
        String expected = content(whole);
        boolean finished = false;
        for (int cut = 0; !finished; cut++) {
            SimulatedFileStore files = before.copy();
            files.cutPowerAfter(cut);
            try {
                work.on(files);
                finished = files.hasPower();
            } catch (IOException e) {
                assertThat(files.hasPower()).as("%s, cut at %d", what, cut).isFalse();
            }
            files.restorePower(new Random(cut));
            work.on(files);
            assertThat(content(files)).as("%s, cut at %d", what, cut).isEqualTo(expected);
        }
    }

    private static String content(SimulatedFileStore files) throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.EVERYSEC, 5)) {
            StringBuilder all = new StringBuilder();
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                all.append(node.state().content(shard)).append('\n');
            }
            return all.toString();
        }
    }
}
