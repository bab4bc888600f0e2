package io.synap.server.lifecycle.extension;

import io.synap.extension.storage.ExtensionHistory;
import io.synap.server.core.node.NodeHistory;
import java.nio.file.Path;
import java.util.Optional;

/** Tells extensions whether this node can store room history on disk, and how large the disk is. Thread-safe. */
public record ExtensionHistoryAdapter(NodeHistory history, long diskBytes) implements ExtensionHistory {
    /** @param data the data directory; empty without persistence */
    public static ExtensionHistory of(NodeHistory history, Optional<Path> data) {
        return new ExtensionHistoryAdapter(
                history, data.map(folder -> folder.toFile().getTotalSpace()).orElse(0L));
    }

    @Override
    public boolean isAvailable() {
        return history.isAvailable();
    }
}
