package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.NetworkNamespaces;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The grid of server processes, in network namespaces without a route to any other network. It needs root. */
@Tag("nightly")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ClusterGridTest {
    @TempDir
    Path folder;

    private static void awaitNodes(ClusterProcesses members, int member, int nodes) {
        URI metrics = URI.create(
                "http://" + members.address(member) + ":" + members.get(member).httpPort() + "/metrics");
        Eventually.untilAskingRarely(() -> {
            try (InputStream page =
                    metrics.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
                return new String(page.readAllBytes(), StandardCharsets.UTF_8)
                        .lines()
                        .anyMatch(line -> line.matches("synap_grid_nodes " + nodes + "(\\.0)?"));
            } catch (IOException e) {
                return false;
            }
        });
    }

    @Test
    void clusterUsingMulticastDiscoveryKeepsAcceptingWritesDuringANetworkPartition() throws Exception {
        try (NetworkNamespaces hosts = new NetworkNamespaces(ClusterProcesses.COUNT);
                ClusterProcesses members =
                        ClusterProcesses.on(hosts, folder, "grid.enabled=true", "grid.multicast=239.255.15.80:15801")) {
            members.write("key", "whole");
            awaitNodes(members, 0, 3);

            for (int other : List.of(0, 1)) {
                hosts.cut(2, other);
                hosts.cut(other, 2);
            }
            awaitNodes(members, 0, 2);
            awaitNodes(members, 2, 1);
            members.write("key", "split", 2);
            hosts.heal();
            awaitNodes(members, 2, 3);
            members.awaitOnAll("key", "split");

            members.get(2).kill();
            members.wipe(2);
            members.start(
                    2,
                    hazelcastSettings(),
                    "cluster.nodes=[]",
                    "grid.raft_address=" + members.node(2).replaceFirst(".*@", ""));
            members.awaitOnAll("key", "split");
            members.awaitVoters();
            assertThat(members.get(2).log()).contains("this node joins");
        }
    }

    /** Returns settings that would each isolate the node if Hazelcast read them. */
    private List<String> hazelcastSettings() throws Exception {
        Path file = Files.writeString(folder.resolve("hazelcast.xml"), "not even XML");
        return List.of(
                "env",
                "HZ_CLUSTERNAME=another",
                "HZ_ADVANCEDNETWORK_JOIN_MULTICAST_ENABLED=false",
                "JAVA_TOOL_OPTIONS=-Dhazelcast.config=" + file + " -Dvertx.hazelcast.config=" + file
                        + " -Dhazelcast.partition.count=271 -Dhazelcast.local.publicAddress=127.0.0.1");
    }
}
