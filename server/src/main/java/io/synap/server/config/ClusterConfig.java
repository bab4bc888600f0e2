package io.synap.server.config;

import io.synap.replication.raft.AdvertisedAddress;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.replica.ClientPorts;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** The section {@code cluster}: Raft consensus on every write. */
@ConfigSection("High availability: Raft consensus on every write, with automatic failover.")
public record ClusterConfig(
        @Setting(value = "false", about = "Run as a cluster member.")
        boolean enabled,

        @Setting(
                value = "n1",
                pattern = ClusterConfig.NAME,
                form = "a name of lower-case letters, digits and hyphens",
                about = "Name of this server in cluster.nodes.")
        String node,

        @Setting(
                value = "[]",
                pattern = ClusterConfig.MEMBER,
                form = "a list of NAME@HOST:PORT, such as ['n1@db1:15700', 'n2@db2:15700', 'n3@db3:15700']",
                about = "All members with their Raft addresses; the same list on every member.")
        List<String> nodes,

        @Setting(value = "127.0.0.1", about = "Listen address for Raft.")
        String host,

        @Setting(
                value = "false",
                about = "Allow accounts without tls.replication. Every user of this machine can then reach the data"
                        + " through the Raft port.")
        boolean trustLocalUsers,

        @Setting(
                value = "quorum",
                about = "How the leader makes reads linearizable: by a round trip to a quorum, or by a leader lease, "
                        + "which is faster and needs reliable clocks.")
        ReadProof confirm,

        @Setting(
                value = "true",
                about = "Let empty members bootstrap a cluster. Once it exists, set false, so that erased members "
                        + "can only join it.")
        boolean bootstrap,

        @Setting(
                value = "false",
                about = "Bootstrap the cluster from this server's data. The other members must be empty, and "
                        + "replicate it.")
        boolean keepData,

        @Setting(
                value = "false",
                about = "Join as a non-voting spare that is promoted to replace a failed voter. Otherwise a "
                        + "server is a spare only if there are five voters.")
        boolean spare,

        @Setting(
                value = "600",
                range = "0..2147483647",
                about = "Seconds that a voter must be unreachable before this spare replaces it; at least 5 are "
                        + "used. 0: never.")
        int replaceAfterSeconds,

        @Setting(
                value = "leader",
                about = "Who answers reads of keys and rooms: the leader, or this member once it has applied the"
                        + " leader's writes. Both are linearizable.")
        ReadLocation reads,

        @Setting(
                value = "false",
                about = "Rebalance the shards when a shard group joins. The setting of group 1's leader applies.")
        boolean autoRebalance,

        @Setting(
                value = "auto",
                pattern = "(?!0\\.0\\.0\\.0$|::$)([\\w.-]{1,253}|(\\p{XDigit}{0,4}:){2,7}[\\p{XDigit}.]{0,15})",
                form = "a name or an IP address that clients can reach, without a port or brackets",
                about = "Host that clients are given for this member; auto is the host of its Raft address.")
        Optional<String> advertisedHost,

        @Setting(
                value = "0",
                range = "0..65535",
                about = "HTTP port that clients are given for this member; 0: http.port.")
        int advertisedHttpPort,

        @Setting(
                value = "0",
                range = "0..65535",
                about = "RESP port that clients are given for this member; 0: cluster.external_resp_port, or"
                        + " else resp.port.")
        int advertisedRespPort,

        @Setting(
                value = "0",
                range = "0..65535",
                about = "Second RESP port, for clients behind NAT; 0: none. With it, only its clients are given"
                        + " advertised addresses.")
        int externalRespPort) {
    /** The refusal for {@link SynapConfig#forbidsAccountsInCluster}. */
    public static final String ACCOUNTS_NEED_TLS = "a cluster with accounts needs tls.replication, because the Raft"
            + " port has no other authentication; set cluster.trust_local_users: true instead if every user of this"
            + " machine may read and change the data";

    static final String NAME = "[a-z0-9][a-z0-9-]{0,62}";
    static final String MEMBER = NAME + "@[!-~&&[^@]]+:[0-9]{1,5}";
    private static final int PORT_MAX = 65_535;

    /**
     * Parses and validates the members of one group, written as in {@code cluster.nodes}.
     *
     * @param error creates the exception for the description of a problem
     */
    public static List<ClusterMember> parseMembers(List<String> nodes, Function<String, RuntimeException> error) {
        for (String node : nodes) {
            if (!node.matches(MEMBER) || ClusterMember.parse(node).port() > PORT_MAX) {
                throw error.apply("'" + node + "' is not NAME@HOST:PORT");
            }
        }
        List<ClusterMember> members = nodes.stream().map(ClusterMember::parse).toList();
        if (members.stream().map(ClusterMember::name).distinct().count() < members.size()
                || members.stream().map(ClusterMember::address).distinct().count() < members.size()) {
            throw error.apply("two members have the same name or address; give each its own");
        }
        return members;
    }

    /** Returns the configured parts of this member's address for clients. */
    public AdvertisedAddress advertisedAddress() {
        return new AdvertisedAddress(
                advertisedHost
                        .map(name -> name.contains(":") ? "[" + name + "]" : name)
                        .orElse(""),
                new ClientPorts(advertisedHttpPort, advertisedRespPort == 0 ? externalRespPort : advertisedRespPort));
    }

    /** Returns the external RESP port on which this server listens; 0 if there is none, or if it is no member. */
    public int activeExternalRespPort() {
        return enabled ? externalRespPort : 0;
    }
}
