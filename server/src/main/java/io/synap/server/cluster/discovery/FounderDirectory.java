package io.synap.server.cluster.discovery;

import io.synap.replication.raft.BootstrapGuard;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.cluster.grid.SignedGrid;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lets a founder, a node that is listed in {@code cluster.nodes}, find the nodes that joined its Raft group later
 * through the grid (the discovery service). A founder that restarts with an empty data directory then joins them
 * instead of bootstrapping a second cluster. Thread-safe.
 *
 * @param data the data directory
 */
public record FounderDirectory(SignedGrid grid, Path data) implements BootstrapGuard.Directory {
    /**
     * The file whose presence forbids a listed node to bootstrap. The file of {@link DiscoveredMembers} cannot serve as
     * this marker, because every node on a grid has one.
     */
    private static final String FILE_NAME = "JOINED";

    /**
     * Returns the stored members that supplement {@code cluster.nodes}, or null if the node has not found its cluster
     * through the grid.
     */
    public static @Nullable DiscoveredMembers stored(Path data) throws IOException {
        return DiscoveredMembers.read(data, FILE_NAME);
    }

    @Override
    public List<ClusterMember> nodes() {
        return grid.nodes().stream()
                .filter(node -> node.group().equals(grid.self().group()))
                .map(node -> new ClusterMember(node.name(), node.address()))
                .toList();
    }

    @Override
    public void store(List<ClusterMember> members) throws IOException {
        new DiscoveredMembers(grid.self().group(), /* bootstraps= */ false, members).write(data, FILE_NAME);
    }
}
