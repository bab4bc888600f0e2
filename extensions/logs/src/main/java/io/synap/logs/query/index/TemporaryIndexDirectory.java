package io.synap.logs.query.index;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.store.Lock;
import org.apache.lucene.util.IOUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The index directory of a server without persistence. The server holds a lock file in it, so a later server can
 * recognize directories abandoned by a killed process. Confined to one thread.
 */
final class TemporaryIndexDirectory implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(TemporaryIndexDirectory.class);
    private static final String PREFIX = "synap-log-index";
    private static final String LOCK = "server.lock";

    private final Path folder;
    private final Lock lock;

    /** @throws IOException also if another server holds the lock */
    private TemporaryIndexDirectory(Path folder) throws IOException {
        this.folder = folder;
        try (Directory directory = FSDirectory.open(folder)) {
            lock = directory.obtainLock(LOCK);
        }
    }

    /** Creates a directory, and removes abandoned ones owned by the same user. */
    static TemporaryIndexDirectory createIn(Path parent) throws IOException {
        TemporaryIndexDirectory created = new TemporaryIndexDirectory(Files.createTempDirectory(parent, PREFIX));
        try (DirectoryStream<Path> siblings = Files.newDirectoryStream(parent, PREFIX + "*")) {
            siblings.forEach(created::removeIfAbandoned);
        } catch (IOException e) {
            LOG.debug("the temporary folder cannot be listed", e);
        }
        return created;
    }

    private void removeIfAbandoned(Path other) {
        try {
            // Require an existing index, because a live server takes its lock before creating one.
            if (Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS)
                    && Files.getOwner(other, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(folder))
                    && Files.exists(indexOf(other))) {
                new TemporaryIndexDirectory(other).close();
            }
        } catch (IOException e) {
            LOG.debug("the folder {} was not removed: {}", other, e.toString());
        }
    }

    Path index() {
        return indexOf(folder);
    }

    private static Path indexOf(Path folder) {
        return folder.resolve("index");
    }

    /** Removes the folder. */
    @Override
    public void close() throws IOException {
        try (lock) {
            IOUtils.rm(folder);
        }
    }
}
