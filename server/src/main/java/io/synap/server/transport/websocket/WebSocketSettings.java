package io.synap.server.transport.websocket;

/**
 * Settings of WebSocket connections. Immutable.
 *
 * @param compression whether messages may be compressed
 * @param messageBytesMax the largest message of a client, also after decompression; a larger one closes the connection
 *     with code 1009
 * @param outputBytesMax how much output may wait for a client; above half of it, no commands are read and no events are
 *     sent
 * @param buffersBytesMax limit of the buffers of all connections together; large replies wait from three quarters of it
 * @param subscriptionsMax subscriptions of one connection
 * @param commandsMax running commands of one connection; further ones wait
 * @param pingMillis interval between two pings
 * @param idleMillis how long a client may send nothing before it is disconnected; 0 for no limit
 * @param stallMillis how long a client may read nothing of the waiting output before it is disconnected; 0 for no limit
 * @param echo whether {@code /ws/echo} exists, for conformance tests
 */
public record WebSocketSettings(
        boolean compression,
        int messageBytesMax,
        long outputBytesMax,
        long buffersBytesMax,
        int subscriptionsMax,
        int commandsMax,
        long pingMillis,
        long idleMillis,
        long stallMillis,
        boolean echo) {
    private static final int MIB = 1024 * 1024;

    public static final WebSocketSettings DEFAULTS =
            new WebSocketSettings(true, 4 * MIB, 8L * MIB, 64L * MIB, 10_000, 64, 30_000, 90_000, 120_000, false);

    /** The same settings with or without {@code /ws/echo}. */
    public WebSocketSettings echo(boolean enabled) {
        return new WebSocketSettings(
                compression,
                messageBytesMax,
                outputBytesMax,
                buffersBytesMax,
                subscriptionsMax,
                commandsMax,
                pingMillis,
                idleMillis,
                stallMillis,
                enabled);
    }
}
