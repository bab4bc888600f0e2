package io.synap.server.cluster.discovery;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileStore;
import io.synap.replication.raft.ClusterMember;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft member list that a node has found through the grid (the discovery service), and uses in place of
 * {@code cluster.nodes}. It is stored in the data directory, so that a restart does not need discovery. The file's
 * lines are a header, the group, "bootstraps" or "joins", and the members. Immutable.
 *
 * @param group the node's {@code grid.group}
 * @param bootstraps whether these members bootstrap a shard group that has not been added to the cluster yet
 */
public record DiscoveredMembers(String group, boolean bootstraps, List<ClusterMember> members) {
    private static final Logger LOG = LoggerFactory.getLogger(DiscoveredMembers.class);
    private static final String FILE_NAME = "DISCOVERED";
    private static final String HEADER = "synap-discovered 1";
    private static final String BOOTSTRAPS = "bootstraps";

    /** Returns a copy that contains {@code self}, replacing any entry with the same name or address. */
    public DiscoveredMembers including(ClusterMember self) {
        Stream<ClusterMember> others = members.stream()
                .filter(member ->
                        !member.name().equals(self.name()) && !member.address().equals(self.address()));
        return new DiscoveredMembers(
                group,
                bootstraps,
                Stream.concat(others, Stream.of(self))
                        .sorted(Comparator.comparing(ClusterMember::name))
                        .toList());
    }

    /** Reads the stored list, or returns null if the file is missing or damaged. */
    public static @Nullable DiscoveredMembers read(Path directory) throws IOException {
        return read(directory, FILE_NAME);
    }

    static @Nullable DiscoveredMembers read(Path directory, String fileName) throws IOException {
        FileStore files = new DiskFileStore();
        Path path = directory.resolve(fileName);
        if (!files.exists(path)) {
            return null;
        }
        try {
            List<String> lines = ChecksummedTextFile.read(files, path).lines().toList();
            return new DiscoveredMembers(
                    lines.get(1),
                    lines.get(2).equals(BOOTSTRAPS),
                    lines.stream().skip(3).map(ClusterMember::parse).toList());
        } catch (CorruptDataException e) {
            LOG.warn("{} is damaged, so the group is discovered again: {}", path, e.getMessage());
            return null;
        }
    }

    public void write(Path directory) throws IOException {
        write(directory, FILE_NAME);
    }

    void write(Path directory, String fileName) throws IOException {
        StringBuilder lines =
                new StringBuilder(HEADER + "\n" + group + "\n" + (bootstraps ? BOOTSTRAPS : "joins") + "\n");
        members.forEach(member -> lines.append(member).append('\n'));
        ChecksummedTextFile.write(new DiskFileStore(), directory, fileName, lines.toString());
    }
}
