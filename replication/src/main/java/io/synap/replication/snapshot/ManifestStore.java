package io.synap.replication.snapshot;

import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.UnaryOperator;

/** The manifest of a running server. Thread-safe. */
public final class ManifestStore {
    private final FileStore files;
    private final Path directory;

    /** Changed under the lock, but read without it, because a change waits for the disk. */
    private volatile StorageManifest manifest;

    /** Wraps a manifest that is already on disk. */
    public ManifestStore(FileStore files, Path directory, StorageManifest manifest) {
        this.files = files;
        this.directory = directory;
        this.manifest = manifest;
    }

    public StorageManifest manifest() {
        return manifest;
    }

    /** Changes the manifest durably. */
    public synchronized StorageManifest change(UnaryOperator<StorageManifest> change) throws IOException {
        StorageManifest changed = change.apply(manifest);
        ManifestFile.write(files, directory, changed);
        manifest = changed;
        return changed;
    }
}
