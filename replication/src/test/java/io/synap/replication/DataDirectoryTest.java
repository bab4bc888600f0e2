package io.synap.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.doctor.DataDirectoryDoctor;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.log.FsyncPolicy;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests data directory locking and the error messages of a failed startup. */
final class DataDirectoryTest {
    private final DiskFileStore files = new DiskFileStore();

    @TempDir
    private Path folder;

    private TestNode start(Path directory) throws IOException {
        return new TestNode(directory, files, TestNode.options(FsyncPolicy.OS), 1);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void rejectedSecondStartupDoesNotReleaseDirectoryLock() throws IOException {
        TestNode node = start(folder);
        Object file = Files.getAttribute(folder.resolve(NodePersistence.LOCK), "unix:ino");
        assertThatThrownBy(() -> start(folder)).isInstanceOf(UnusableDataDirectoryException.class);
        // This is what other processes see. This process cannot test the lock, because that would be another start.
        assertThat(Files.readAllLines(Path.of("/proc/locks")))
                .anyMatch(line -> line.contains("POSIX") && line.contains(":" + file + " "));
        node.close();
        start(folder).close();
    }

    /** The foreign files are copies that a user or a tool created. */
    @Test
    void unrelatedFilesInDataDirectoryAreIgnoredAndNotDeleted() throws IOException {
        List<String> others = List.of(
                "before-the-upgrade.snapshot",
                "._snapshot-0000000000000001.snapshot",
                "._log-0000000000000001.segment",
                "log-0000000000000001.segment.bak");
        for (String name : others) {
            Files.writeString(folder.resolve(name), "mine");
        }
        for (int life = 0; life < 2; life++) {
            try (TestNode node = start(folder)) {
                assertThat(node.state().operations(3)).isEqualTo(life);
                node.set(3, "a", new byte[5]);
            }
        }
        assertThat(files.list(folder)).containsAll(others);
        assertThat(new DataDirectoryDoctor(files, Clock.systemUTC(), new Random(1))
                        .examine(folder)
                        .isDamaged())
                .isFalse();
    }

    @Test
    @EnabledOnOs({OS.LINUX, OS.MAC})
    void secondServerCannotOpenTheSameDirectoryEvenIfTheLockFileWasDeleted() throws IOException {
        Path data = folder.resolve("data");
        Path link = folder.resolve("link");
        try (TestNode node = start(data)) {
            assertThat(node.persistence().directory()).isEqualTo(data);
            Files.createSymbolicLink(link, data);
            Files.delete(data.resolve(NodePersistence.LOCK));
            assertThatThrownBy(() -> start(link))
                    .isInstanceOfSatisfying(
                            UnusableDataDirectoryException.class,
                            refused -> assertThat(refused.isDamage()).isFalse())
                    .hasMessageContaining(link + " is in use by another server");
            DataDirectoryDoctor doctor = new DataDirectoryDoctor(files, Clock.systemUTC(), new Random(1));
            assertThatThrownBy(() -> doctor.repair(data)).hasMessageContaining("in use by another server");
        }
    }

    @Test
    void walSyncFailsAfterDataDirectoryIsMoved() throws IOException {
        Path data = folder.resolve("data");
        TestNode node = new TestNode(data, files, TestNode.options(FsyncPolicy.ALWAYS), 1);
        assertThat(node.awaitSynced(node.set(0, "a", new byte[5]))).isTrue();
        Files.move(data, folder.resolve("elsewhere"));
        try {
            assertThat(node.awaitSynced(node.set(0, "b", new byte[5]))).isFalse();
        } catch (IllegalStateException e) {
            // The watch of the folder was faster than the write.
            assertThat(e).hasMessage("the log failed");
        }
        assertThat(node.log().failure()).hasMessageContaining(data + " was deleted, moved or replaced");
        node.abandon();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void walEntersFailedStateWhenActiveSegmentIsDeletedEvenWithoutWrites() throws IOException {
        TestNode node = start(folder.resolve("data"));
        Files.delete(folder.resolve("data/log-0000000000000001.segment"));
        AwaitConditions.awaitTrue(node.log()::failed);
        node.abandon();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void walEntersFailedStateWhenAParentOfTheDataDirectoryIsRenamed() throws IOException {
        TestNode node = start(folder.resolve("above/data"));
        Files.move(folder.resolve("above"), folder.resolve("renamed"));
        AwaitConditions.awaitTrue(node.log()::failed);
        node.abandon();
    }

    @Test
    void checkingAMissingDataDirectoryFailsWithItsPathInTheError() {
        Path absent = folder.resolve("absent");
        DataDirectoryDoctor doctor = new DataDirectoryDoctor(files, Clock.systemUTC(), new Random(1));
        assertThatThrownBy(() -> doctor.examine(absent)).hasMessageStartingWith("there is no " + absent + ".\n");
        assertThat(absent).doesNotExist();
    }

    @Test
    void startupFailsIfDataPathIsRegularFile() throws IOException {
        Path file = Files.createFile(folder.resolve("file"));
        assertThatThrownBy(() -> start(file)).hasMessageContaining(file + " is not a folder");
        assertThatThrownBy(() -> start(file.resolve("data"))).hasMessageContaining(file + " is not a folder");
    }

    @Test
    void newerFileFormatIsRejectedButNotReportedAsCorruption() throws IOException {
        try (TestNode node = start(folder)) {
            node.set(0, "a", new byte[5]);
        }
        setFormat(folder.resolve("log-0000000000000001.segment"), 2);
        assertThatThrownBy(() -> start(folder))
                .isInstanceOfSatisfying(
                        UnusableDataDirectoryException.class,
                        refused -> assertThat(refused.isDamage()).isFalse())
                .hasMessageContaining("was written by a later version of Synap");
        DataDirectoryDoctor doctor = new DataDirectoryDoctor(files, Clock.systemUTC(), new Random(1));
        assertThatThrownBy(() -> doctor.repair(folder)).hasMessageContaining("later version");
    }

    /** Writes another format version to both copies of a segment's header, with valid checksums. */
    private static void setFormat(Path segment, int format) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            for (int copy : new int[] {0, 512}) {
                byte[] checked = new byte[40];
                file.seek(copy);
                file.readFully(checked);
                checked[8] = (byte) format;
                CRC32C checksum = new CRC32C();
                checksum.update(checked);
                file.seek(copy);
                file.write(checked);
                file.writeInt(Integer.reverseBytes((int) checksum.getValue()));
            }
        }
    }
}
