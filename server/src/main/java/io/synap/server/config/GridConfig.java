package io.synap.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The configuration section {@code grid}. The grid is a Hazelcast cluster of all nodes, used for discovery,
 * cluster-wide rate limits and hints (change notifications between shard groups).
 */
@ConfigSection("Discovery, cluster-wide rate limits and hints between nodes, on Hazelcast. It needs a private network.")
public record GridConfig(
        @Setting(
                value = "false",
                about = "Join the grid. A node that cluster.nodes does not list then discovers its group.")
        boolean enabled,

        @Setting(
                value = "synap",
                pattern = ClusterConfig.NAME,
                form = GridConfig.NAME_FORM,
                about = "Name of the cluster; the same on all nodes of all shard groups.")
        String cluster,

        @Setting(
                value = GridConfig.FIRST_GROUP,
                pattern = ClusterConfig.NAME,
                form = GridConfig.NAME_FORM,
                about = "Name of this node's shard group: main is group 1, and three nodes with another name form a"
                        + " group.")
        String group,

        @Setting(
                value = "127.0.0.1",
                about = "The one address that the grid listens on, and at which the other nodes reach it.")
        String host,

        @Setting(value = "15800", range = "1..65535", about = "Port for the grid's membership.")
        int port,

        @Setting(value = "15900", range = "0..65535", about = "Port for the grid's event bus; 0 for any free one.")
        int busPort,

        @Setting(
                value = "auto",
                pattern = "auto|[^ @,]+:[0-9]{1,5}",
                form = "HOST:PORT, such as db4:15700",
                about = "Raft address of a node that cluster.nodes does not list; auto is grid.host with port 15700.")
        Optional<String> raftAddress,

        @Setting(
                value = "[]",
                pattern = "[^ @,]+:[0-9]{1,5}",
                form = "a list of HOST:PORT, such as ['db1:15800', 'db2:15800']",
                about = "Discovery by seeds or DNS: grid addresses of other nodes. A name stands for all its"
                        + " addresses.")
        List<String> seeds,

        @Setting(
                value = "auto",
                pattern = "auto|[a-z0-9-]+/[a-z0-9-]+",
                form = "NAMESPACE/SERVICE, such as default/synap-members",
                about = "Discovery by the Kubernetes API: the Service whose pods are the nodes; auto for none.")
        Optional<String> kubernetesService,

        @Setting(
                value = "https://kubernetes.default.svc",
                pattern = "https?://[^ ]+",
                form = "an http or https address",
                about = "Address of the Kubernetes API.")
        String kubernetesApi,

        @Setting(
                value = GridConfig.KUBERNETES_ACCOUNT_DIR,
                about = "Directory with the files token and ca.crt for the Kubernetes API.")
        String kubernetesAccountDir,

        @Setting(
                value = "auto",
                pattern = "auto|2(2[4-9]|3[0-9])(\\.[0-9]{1,3}){3}:[0-9]{1,5}",
                form = "a multicast GROUP:PORT, such as 239.255.15.80:15801",
                about = "Discovery by multicast: the group address and its port; auto for none.")
        Optional<String> multicast) {
    /** The name of shard group 1. */
    public static final String FIRST_GROUP = "main";

    /** Where Kubernetes mounts the service account of a pod. */
    public static final String KUBERNETES_ACCOUNT_DIR = "/var/run/secrets/kubernetes.io/serviceaccount";

    static final String NAME_FORM = "a name of lower-case letters, digits and hyphens";

    private static final int PORT_MAX = 65535;

    /** Whether only programs on the same machine can reach the grid. */
    public boolean isLoopback() {
        return SettingConflict.isLoopback(host);
    }

    List<SettingConflict> conflicts(SynapConfig config) {
        List<SettingConflict> conflicts = new ArrayList<>();
        if (!config.hasGrid()) {
            return conflicts;
        }
        // Reject a wildcard address such as 0.0.0.0 or [::], a host with a port, and a URL.
        if (host.matches("[0.:\\[\\]]+|[^:]*:[0-9]+|.*://.*")) {
            addConflict(
                    conflicts,
                    "'" + host + "' is not one address or host name of this machine, without a port",
                    "grid.host");
        } else if (!isLoopback() && SettingConflict.isLoopback(config.cluster().host())) {
            addConflict(
                    conflicts,
                    "other machines find this node, but cannot reach its Raft port",
                    "cluster.host",
                    "grid.host");
        }
        if (port == busPort) {
            addConflict(conflicts, "both are " + port + "; two listeners need two ports", "grid.bus_port", "grid.port");
        }
        if ((seeds.isEmpty() ? 0 : 1)
                        + kubernetesService.stream().count()
                        + multicast.stream().count()
                > 1) {
            addConflict(
                    conflicts,
                    "choose one way of discovery",
                    "grid.seeds",
                    "grid.kubernetes_service",
                    "grid.multicast");
        }
        if (config.isDiscovered() && config.cluster().keepData()) {
            addConflict(
                    conflicts,
                    "discovery bootstraps no cluster, so list this node in cluster.nodes",
                    "cluster.keep_data",
                    "cluster.nodes");
        }
        checkPorts(conflicts, "grid.seeds", seeds.stream());
        checkPorts(conflicts, "grid.raft_address", raftAddress.stream());
        checkPorts(conflicts, "grid.multicast", multicast.stream());
        return conflicts;
    }

    private static void checkPorts(List<SettingConflict> conflicts, String path, Stream<String> addresses) {
        addresses.forEach(address -> {
            int number = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
            if (number < 1 || number > PORT_MAX) {
                addConflict(conflicts, "the port of " + address + " is not in 1.." + PORT_MAX, path);
            }
        });
    }

    private static void addConflict(List<SettingConflict> conflicts, String message, String... paths) {
        conflicts.add(new SettingConflict(List.of(paths), message));
    }
}
