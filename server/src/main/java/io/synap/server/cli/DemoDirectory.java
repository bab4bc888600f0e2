package io.synap.server.cli;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.synap.protocol.text.FilePaths;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;

/**
 * The demo's temporary folder. Thread-safe. A file lock distinguishes it from the folder of a demo that was killed with
 * SIGKILL. The lock file is named after its folder, so that a user's copy of the folder is not deleted.
 */
record DemoDirectory(Path path, FileChannel lock) {
    private static final String PREFIX = "synap-demo-";

    /** Creates and locks a folder, and deletes the folders that this user's killed demos have left behind. */
    static DemoDirectory create(Path parent) throws IOException {
        Path path = Files.createTempDirectory(parent, PREFIX);
        try (DirectoryStream<Path> demoFolders = Files.newDirectoryStream(parent, PREFIX + "*")) {
            demoFolders.forEach(otherFolder -> deleteIfAbandoned(otherFolder, path));
        }
        // The file gets its final name only after it is locked, so that no other demo sees it unlocked.
        Path unlocked = path.resolve("lock.new");
        FileChannel lock = FileChannel.open(unlocked, CREATE_NEW, WRITE);
        var _ = lock.lock();
        Files.move(unlocked, lockFile(path));
        return new DemoDirectory(path, lock);
    }

    private static Path lockFile(Path folder) {
        return folder.resolve(folder.getFileName() + ".lock");
    }

    private static void deleteIfAbandoned(Path otherFolder, Path ownFolder) {
        try {
            if (Files.isDirectory(otherFolder, NOFOLLOW_LINKS)
                    && Files.getOwner(otherFolder, NOFOLLOW_LINKS).equals(Files.getOwner(ownFolder))
                    && Files.exists(lockFile(otherFolder))) {
                try (FileChannel lock = FileChannel.open(lockFile(otherFolder), WRITE)) {
                    if (lock.tryLock() != null) {
                        deleteTree(otherFolder);
                    }
                }
            }
        } catch (IOException e) {
            System.err.println("synap: warning: cannot delete an earlier demo: " + FilePaths.explain(e));
        }
    }

    private static void deleteTree(Path root) throws IOException {
        try (var files = Files.walk(root)) {
            // The lock file and its folder come last, so that the next demo finishes an interrupted deletion.
            Comparator<Path> order = Comparator.<Path, Boolean>comparing(lockFile(root)::startsWith)
                    .thenComparing(Comparator.reverseOrder());
            for (Path file : files.sorted(order).toList()) {
                Files.delete(file);
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    void delete() throws IOException {
        try (lock) {
            deleteTree(path);
        }
    }
}
