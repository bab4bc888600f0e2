package io.synap.server.config;

/** A named set of rate limits. */
public enum RateLimitPreset {
    /** No preset: the individual settings apply. */
    NONE,
    /** For a server on the internet: 100 requests in 15 minutes, and 20 AI requests in 5 minutes. */
    PUBLIC
}
