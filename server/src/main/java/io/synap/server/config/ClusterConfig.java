package io.synap.server.config;

import java.util.List;

/** The section {@code cluster}: Raft consensus on every write. */
@ConfigSection("Servers that agree on every write, so that one of them can fail.")
public record ClusterConfig(
        @Setting(value = "false", about = "Be a member of a cluster.")
        boolean enabled,

        @Setting(
                value = "n1",
                pattern = ClusterConfig.NAME,
                form = "a name of lower-case letters, digits and hyphens",
                about = "Name of this server in cluster.nodes.")
        String node,

        @Setting(
                value = "[]",
                pattern = ClusterConfig.NAME + "@.+:[0-9]{1,5}",
                form = "a list of NAME@HOST:PORT, such as ['n1@db1:15700', 'n2@db2:15700', 'n3@db3:15700']",
                about = "All members, with the addresses where they reach each other; the same list on each of them.")
        List<String> nodes,

        @Setting(value = "127.0.0.1", about = "Address to listen on for the other members.")
        String host,

        @Setting(
                value = "lease",
                about = "When the leader answers reads: at once if a majority has just confirmed a write, or always"
                        + " after a majority was asked.")
        ReadProof confirm,

        @Setting(
                value = "false",
                about = "Let the cluster begin with the data of this server. The other members must be empty, and copy"
                        + " it.")
        boolean keepData,

        @Setting(
                value = "false",
                about = "Stand by as a replica, and vote only instead of a lost voter. Without it, a server stands by"
                        + " only if five vote.")
        boolean spare,

        @Setting(
                value = "600",
                range = "0..2147483647",
                about = "Seconds for which a voter has not answered the leader when this server, as a spare, replaces"
                        + " it; at least 5 are used. 0: never.")
        int replaceAfterSeconds) {
    static final String NAME = "[a-z0-9][a-z0-9-]{0,62}";
}
