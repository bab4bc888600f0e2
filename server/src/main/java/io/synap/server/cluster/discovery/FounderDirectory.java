package io.synap.server.cluster.discovery;

import io.synap.replication.raft.BootstrapGuard;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.cluster.grid.SignedGrid;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Shows a node with {@code cluster.nodes} the nodes of its group that have joined by discovery. Thread-safe.
 *
 * @param data the data directory
 */
public record FounderDirectory(SignedGrid grid, Path data) implements BootstrapGuard.Directory {
    /** Only this file forbids a listed node to bootstrap. Every node on a grid has that of {@link DiscoveredMembers}. */
    private static final String NAME = "JOINED";

    /** The members that complete {@code cluster.nodes}; null unless the node has found its cluster in the grid. */
    public static @Nullable DiscoveredMembers stored(Path data) throws IOException {
        return DiscoveredMembers.read(data, NAME);
    }

    @Override
    public List<ClusterMember> nodes() {
        return grid.nodes().stream()
                .filter(each -> each.group().equals(grid.self().group()))
                .map(each -> new ClusterMember(each.name(), each.address()))
                .toList();
    }

    @Override
    public void store(List<ClusterMember> members) throws IOException {
        new DiscoveredMembers(grid.self().group(), false, members).write(data, NAME);
    }
}
