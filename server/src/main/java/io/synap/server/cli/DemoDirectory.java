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

/** Thread-safe. The demo's temporary folder. A file lock tells it from the folder of a demo that got SIGKILL. */
record DemoDirectory(Path path, FileChannel lock) {
    private static final String PREFIX = "synap-demo-";
    private static final String LOCK = "demo.lock";

    /** Also deletes the folders that this user's killed demos have left. */
    static DemoDirectory create(Path parent) throws IOException {
        Path path = Files.createTempDirectory(parent, PREFIX);
        try (DirectoryStream<Path> all = Files.newDirectoryStream(parent, PREFIX + "*")) {
            all.forEach(other -> deleteIfAbandoned(other, path));
        }
        // Renamed afterwards, so that no other demo finds the file unlocked.
        Path unlocked = path.resolve(LOCK + ".new");
        FileChannel lock = FileChannel.open(unlocked, CREATE_NEW, WRITE);
        var _ = lock.lock();
        Files.move(unlocked, path.resolve(LOCK));
        return new DemoDirectory(path, lock);
    }

    private static void deleteIfAbandoned(Path other, Path own) {
        try {
            if (Files.isDirectory(other, NOFOLLOW_LINKS)
                    && Files.getOwner(other, NOFOLLOW_LINKS).equals(Files.getOwner(own))
                    && Files.exists(other.resolve(LOCK))) {
                try (FileChannel lock = FileChannel.open(other.resolve(LOCK), WRITE)) {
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
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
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
