package io.synap.server.cli;

import io.synap.server.config.ConfigException;
import io.synap.server.config.GridConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The discovery files of a local cluster: the seed addresses of its current run, and the nodes that were added after
 * its initial members. Immutable.
 */
record LocalClusterNodes(Path data) {
    static final Pattern GROUP_NAME = Pattern.compile("[a-z0-9][a-z0-9-]{0,62}");

    private static final Pattern LINE = Pattern.compile("n(\\d{1,4}) (" + GROUP_NAME + ") (\\d{1,5})");

    /**
     * A node of the local cluster.
     *
     * @param number the number in the node's name: 1 for n1
     */
    record Node(int number, String group, int raftPort) {
        String name() {
            return "n" + number;
        }

        boolean isInFirstGroup() {
            return group.equals(GridConfig.FIRST_GROUP);
        }
    }

    Path addedFile() {
        return data.resolve("added-nodes");
    }

    Path seedsFile() {
        return data.resolve("grid-seeds");
    }

    List<Node> readAddedNodes() throws IOException {
        List<Node> nodes = new ArrayList<>();
        for (String line : Files.exists(addedFile()) ? Files.readAllLines(addedFile()) : List.<String>of()) {
            Matcher matcher = LINE.matcher(line);
            if (matcher.matches()) {
                nodes.add(new Node(
                        Integer.parseInt(matcher.group(1)), matcher.group(2), Integer.parseInt(matcher.group(3))));
            } else if (!line.isBlank()) {
                throw new ConfigException(
                        List.of(addedFile() + ": '" + line + "' is not NODE GROUP RAFT_PORT, such as n4 g2 15703"));
            }
        }
        return nodes;
    }

    void add(List<Node> nodes) throws IOException {
        String lines = nodes.stream()
                .map(node -> node.name() + " " + node.group() + " " + node.raftPort() + "\n")
                .collect(Collectors.joining());
        Files.writeString(addedFile(), lines, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Returns the seed addresses, or none if the cluster was last started without the grid. */
    List<String> seeds() throws IOException {
        return Files.exists(seedsFile()) ? Files.readAllLines(seedsFile()) : List.of();
    }

    void storeSeeds(List<String> seeds) throws IOException {
        Files.write(seedsFile(), seeds);
    }
}
