package io.synap.server.config;

/** The section {@code resp}: the Redis protocol. */
@ConfigSection("The Redis protocol (RESP).")
public record RespConfig(
        @Setting(value = "true", about = "Serve the Redis protocol.")
        boolean enabled,

        @Setting(
                value = "127.0.0.1",
                about = "Listen address. An address that is not loopback needs a user, an API key or "
                        + "auth.enabled: false.")
        String host,

        @Setting(value = "6380", range = "0..65535", about = "Port; 0 selects a free port.")
        int port,

        @Setting(
                value = "10000",
                range = "1..1000000",
                live = true,
                about = "Maximum number of connections; more receive an error and are closed.")
        int connectionsMax,

        @Setting(
                value = "64mb",
                range = "64kb..4gb",
                about = "Maximum buffered size of a reply; a command with a larger one is refused before it writes.")
        long outputBufferBytesMax,

        @Setting(
                value = "16mb",
                range = "64kb..4gb",
                about = "Output buffer size of a connection above which backpressure pauses its requests.")
        long outputWaitBytes,

        @Setting(
                value = "60",
                range = "0..86400",
                about = "Seconds after which a connection that reads none of its replies is closed; 0: never.")
        int outputStallSeconds,

        @Setting(
                value = "32mb",
                range = "64kb..4gb",
                about = "Output buffer limit of a subscriber; above it, or for a minute above a quarter of it, "
                        + "the connection is closed.")
        long pubsubBufferBytesMax,

        @Setting(
                value = "0",
                range = "0..64gb",
                about = "Size of the buffers of all connections; from three quarters of it, large requests and replies"
                        + " wait. 0: derived from the direct memory.")
        long buffersBytesMax,

        @Setting(
                value = "64mb",
                range = "64kb..1gb",
                about = "Query buffer limit for an incomplete command; above it the connection is closed.")
        long queryBufferBytesMax,

        @Setting(
                value = "0",
                range = "0..2147483647",
                live = true,
                replicated = true,
                about = "Idle timeout of a connection in seconds; 0: none.")
        int idleTimeoutSeconds,

        @Setting(
                value = "10000",
                range = "-1..2147483647",
                live = true,
                about = "Slow log threshold in microseconds; 0: every command, -1: none.")
        int slowlogSlowerThanMicros,

        @Setting(
                value = "128",
                range = "0..4096",
                live = true,
                about = "Maximum number of entries in the slow log; the oldest are removed.")
        int slowlogEntriesMax,

        @Setting(value = "mymaster", about = "Master name under which Sentinel clients find the leader of a cluster.")
        String sentinelName) {}
