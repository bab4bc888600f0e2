package io.synap.bench.server;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.Set;

/** Finds a free port; another program may take it before it is used. Thread-safe, no state. */
final class FreePort {
    private FreePort() {}

    /** Finds this many distinct free ports. */
    static Set<Integer> find(int count) throws IOException {
        Set<Integer> ports = new HashSet<>();
        while (ports.size() < count) {
            ports.add(find());
        }
        return ports;
    }

    static int find() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }
}
