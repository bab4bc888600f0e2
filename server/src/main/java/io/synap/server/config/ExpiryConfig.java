package io.synap.server.config;

/** The section {@code expiry}: how expired keys are removed. */
@ConfigSection("Active TTL expiry. Expired keys are invisible at once; this process frees their memory, "
        + "and ends leases, delays and retention.")
public record ExpiryConfig(
        @Setting(
                value = "10",
                range = "1..60000",
                about = "Milliseconds between expiry cycles; a lease or delay can end this much too late.")
        int intervalMillis,

        @Setting(
                value = "200",
                range = "1..100000",
                about = "Maximum number of expired items that a shard processes in one step.")
        int batch) {}
