package io.synap.server.config;

/** The Netty transport for socket I/O. */
public enum Transport {
    /** {@link #EPOLL} if it can be loaded, otherwise {@link #NIO}. */
    AUTO,
    /** Native epoll, on Linux. */
    EPOLL,
    /** The JDK's portable NIO transport. */
    NIO
}
