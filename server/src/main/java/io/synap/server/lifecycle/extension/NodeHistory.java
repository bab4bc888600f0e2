package io.synap.server.lifecycle.extension;

import io.synap.extension.storage.ExtensionHistory;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import java.nio.file.Path;
import java.util.Optional;

/** Tells extensions about the history of this node. Thread-safe. */
public record NodeHistory(DataNode node, boolean isPersistent, long diskBytes) implements ExtensionHistory {
    /** @param data the data directory; empty without persistence */
    public static NodeHistory of(DataNode node, Optional<Path> data) {
        return new NodeHistory(
                node,
                data.isPresent(),
                data.map(folder -> folder.toFile().getTotalSpace()).orElse(0L));
    }

    @Override
    public boolean isAvailable() {
        return isPersistent && (node.leadership() == null || node.featureLevel().inUse() >= FeatureLevel.HISTORY);
    }
}
