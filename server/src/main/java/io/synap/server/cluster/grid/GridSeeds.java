package io.synap.server.cluster.grid;

import io.synap.server.config.GridConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Resolves and probes the addresses in {@code grid.seeds}. No state; its methods block. */
public final class GridSeeds {
    private static final int PROBE_TIMEOUT_MILLIS = 1_000;
    private static final int PROBES_MAX = 8;

    private GridSeeds() {}

    /** All addresses of a {@code HOST:PORT}. */
    public static List<InetSocketAddress> resolve(String seed) throws UnknownHostException {
        int colon = seed.lastIndexOf(':');
        int port = Integer.parseInt(seed.substring(colon + 1));
        return Stream.of(InetAddress.getAllByName(seed.substring(0, colon)))
                .map(address -> new InetSocketAddress(address, port))
                .toList();
    }

    /** Returns troubleshooting advice for a node that has discovered no other node. */
    public static String diagnose(GridConfig config) {
        String clusterSetting = "grid.cluster (" + config.cluster() + ")";
        if (config.kubernetesService().isPresent()) {
            return "check grid.kubernetes_service, the permission to list its endpointslices, grid.port and "
                    + clusterSetting;
        }
        if (config.multicast().isPresent()) {
            return "check that the network forwards grid.multicast, and " + clusterSetting;
        }
        List<String> findings = new ArrayList<>();
        for (String seed : config.seeds().stream().limit(PROBES_MAX).toList()) {
            try {
                List<InetSocketAddress> others = new ArrayList<>(resolve(seed));
                others.remove(new InetSocketAddress(config.host(), config.port()));
                if (others.isEmpty()) {
                    findings.add(seed + " is this node");
                } else if (others.stream().limit(PROBES_MAX).anyMatch(GridSeeds::isOpen)) {
                    findings.add(seed + " is open, but is no grid.port of a node with this " + clusterSetting);
                } else {
                    findings.add(seed + " accepts no connection");
                }
            } catch (UnknownHostException e) {
                findings.add(seed + " is not in DNS");
            }
        }
        return findings.isEmpty()
                ? "set grid.seeds, grid.kubernetes_service or grid.multicast"
                : "of grid.seeds, " + String.join("; ", findings);
    }

    private static boolean isOpen(InetSocketAddress address) {
        try (Socket socket = new Socket()) {
            socket.connect(address, PROBE_TIMEOUT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
