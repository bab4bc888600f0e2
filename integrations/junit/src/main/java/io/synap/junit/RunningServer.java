package io.synap.junit;

import java.io.Closeable;

/** The address of a started server, and the action that stops it. Immutable. */
record RunningServer(String host, int httpPort, int respPort, Closeable stop) {
    static final String LOOPBACK = "127.0.0.1";
}
