package io.synap.replication.raft;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * TCP ports that stay free until a test binds them. Thread-safe. They are below the ephemeral range, so no bind to port 0 gets
 * one. The UDP port of the same number is the lock between test JVMs.
 */
final class ReservedPorts {
    private static final int FIRST = 12_000;
    private static final int LAST = 12_999;
    private static final List<DatagramSocket> LOCKS = new ArrayList<>();

    private ReservedPorts() {}

    static synchronized int next() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        for (int port = FIRST + LOCKS.size(); ; port++) {
            try {
                LOCKS.add(new DatagramSocket(port, loopback));
                new ServerSocket(port, 1, loopback).close();
                return port;
            } catch (BindException e) {
                if (port >= LAST) {
                    throw e;
                }
            }
        }
    }
}
