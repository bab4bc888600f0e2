package io.synap.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Ports for servers that must know theirs before they start, or that restart on it. They lie below the ephemeral range, so the kernel
 * assigns them to no other socket. Test JVMs run in parallel: each locks a block of ports by listening on its first one. Thread-safe.
 */
public final class TestPorts {
    private static final int FIRST = 20_000;
    private static final int END = 32_000;
    private static final int BLOCK = 100;

    @SuppressWarnings("ModifiedButNotUsed") // an unreachable socket would be closed
    private static final List<ServerSocket> LOCKS = new ArrayList<>();

    private static int next = FIRST;

    private TestPorts() {}

    /** A port that is not in use, and that no other test gets. */
    public static synchronized int free() {
        while (next < END) {
            int port = next++;
            boolean isLock = port % BLOCK == 0;
            try {
                ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
                if (!isLock) {
                    socket.close();
                    return port;
                }
                LOCKS.add(socket);
            } catch (BindException e) {
                next = isLock ? port + BLOCK : next;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        throw new IllegalStateException("no free port from " + FIRST + " to " + END);
    }
}
