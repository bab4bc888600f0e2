package io.synap.server.config;

/** The section {@code rate_limit}: how many requests a client may send. */
@ConfigSection("Rate limits per client: by user, with all its API keys and tokens, else by IP address.")
public record RateLimitConfig(
        @Setting(value = "false", about = "Refuse requests above the limits.")
        boolean enabled,

        @Setting(
                value = "none",
                about = "With public, 100 requests in 15 minutes and 20 AI requests in 5 minutes, whatever the settings"
                        + " below say.")
        RateLimitPreset preset,

        @Setting(value = "1000", range = "1..10000000", about = "Requests that a client may send per second.")
        int requestsPerSecond,

        @Setting(value = "100", range = "1..10000000", about = "Burst size: requests that a client may send at once.")
        int burstSize,

        @Setting(
                value = "10",
                range = "1..1000000",
                about = "Cost in requests of an expensive command, such as listing all keys or taking a snapshot.")
        int expensiveCost,

        @Setting(value = "60", range = "1..10000000", about = "AI requests that a client may send per minute.")
        int aiPerMinute) {}
