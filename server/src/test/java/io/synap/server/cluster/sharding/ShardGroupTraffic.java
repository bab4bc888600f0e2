package io.synap.server.cluster.sharding;

import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;

/** A member's inbound traffic from other shard groups, from one scrape of its metrics. Immutable. */
record ShardGroupTraffic(String metrics) {
    static ShardGroupTraffic of(int httpPort) {
        try {
            URLConnection scrape = URI.create("http://127.0.0.1:" + httpPort + "/metrics")
                    .toURL()
                    .openConnection();
            scrape.setRequestProperty("Authorization", "Bearer " + ThreeVoterCluster.KEY);
            try (InputStream page = scrape.getInputStream()) {
                return new ShardGroupTraffic(new String(page.readAllBytes(), StandardCharsets.UTF_8));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    long rpcs(String kind) {
        return sum("synap_cluster_group_rpcs_total{kind=\"" + kind + "\"}");
    }

    long bytes(String kind) {
        return sum("synap_cluster_group_rpc_bytes_total{kind=\"" + kind + "\"}");
    }

    long hints() {
        return sum("synap_cluster_hints_total");
    }

    private long sum(String series) {
        return (long) metrics.lines()
                .filter(line -> line.startsWith(series))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }
}
