package io.synap.replication.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs an action when something is deleted or renamed in a directory, or when a folder in its path is. Thread-safe; a
 * separate thread waits for the file system's events.
 */
final class DirectoryRemovalWatcher implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryRemovalWatcher.class);

    private final WatchService service;
    private final Runnable action;
    /** The relevant name in each parent directory; in the directory itself all names are relevant. */
    private final Map<WatchKey, Path> names = new HashMap<>();

    DirectoryRemovalWatcher(Path directory, Runnable action) throws IOException {
        this.service = directory.getFileSystem().newWatchService();
        this.action = action;
        Path current = directory.toAbsolutePath().normalize();
        watch(current, Path.of(""));
        for (Path parent = current.getParent(); parent != null; parent = current.getParent()) {
            watch(parent, current.getFileName());
            current = parent;
        }
        Thread.ofPlatform().daemon().name("synap-directory-watch").start(this::run);
    }

    private void watch(Path directory, Path name) {
        try {
            names.put(directory.register(service, StandardWatchEventKinds.ENTRY_DELETE), name);
        } catch (IOException e) {
            LOG.debug("{} cannot be watched; changes are noticed at the next fsync", directory, e);
        }
    }

    private void run() {
        try {
            while (true) {
                WatchKey key = service.take();
                Path name = names.getOrDefault(key, Path.of(""));
                boolean relevant = key.pollEvents().stream().anyMatch(event -> isRelevant(event, name));
                boolean keyInvalid = !key.reset();
                if (relevant || keyInvalid) {
                    action.run();
                }
            }
        } catch (ClosedWatchServiceException e) {
            LOG.trace("the watch has ended", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static boolean isRelevant(WatchEvent<?> event, Path name) {
        return event.kind().equals(StandardWatchEventKinds.OVERFLOW)
                || name.toString().isEmpty()
                || name.equals(event.context());
    }

    @Override
    public void close() throws IOException {
        service.close();
    }
}
