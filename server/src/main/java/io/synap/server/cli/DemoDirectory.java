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
 * Thread-safe. The demo's temporary folder. A file lock tells it from the folder of a demo that got SIGKILL. The lock file is named
 * after its folder, so that a copy that the user has made is kept.
 */
record DemoDirectory(Path path, FileChannel lock) {
    private static final String PREFIX = "synap-demo-";

    /** Also deletes the folders that this user's killed demos have left. */
    static DemoDirectory create(Path parent) throws IOException {
        Path path = Files.createTempDirectory(parent, PREFIX);
        try (DirectoryStream<Path> all = Files.newDirectoryStream(parent, PREFIX + "*")) {
            all.forEach(other -> deleteIfAbandoned(other, path));
        }
        // Renamed afterwards, so that no other demo finds the file unlocked.
        Path unlocked = path.resolve("lock.new");
        FileChannel lock = FileChannel.open(unlocked, CREATE_NEW, WRITE);
        var _ = lock.lock();
        Files.move(unlocked, lockFile(path));
        return new DemoDirectory(path, lock);
    }

    private static Path lockFile(Path folder) {
        return folder.resolve(folder.getFileName() + ".lock");
    }

    private static void deleteIfAbandoned(Path other, Path own) {
        try {
            if (Files.isDirectory(other, NOFOLLOW_LINKS)
                    && Files.getOwner(other, NOFOLLOW_LINKS).equals(Files.getOwner(own))
                    && Files.exists(lockFile(other))) {
                try (FileChannel lock = FileChannel.open(lockFile(other), WRITE)) {
                    if (lock.tryLock() != null) {
                        deleteTree(other);
                    }
                }
            }
        } catch (IOException failed) {
            System.err.println("synap: warning: cannot delete an earlier demo: " + FilePaths.explain(failed));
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
        } catch (UncheckedIOException unreadable) {
            throw unreadable.getCause();
        }
    }

    void delete() throws IOException {
        try (lock) {
            deleteTree(path);
        }
    }
}
