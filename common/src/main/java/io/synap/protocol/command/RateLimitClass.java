package io.synap.protocol.command;

/** A request's cost class in the client's rate limit. */
public enum RateLimitClass {
    /** Not rate limited, so that health checks and metrics always work. */
    FREE,
    /** Counts as one request. */
    GENERAL,
    /** Counts as several requests, because the command reads or changes much data. */
    EXPENSIVE,
    /** Counts against a separate quota, because the command calls a paid external service. */
    AI
}
