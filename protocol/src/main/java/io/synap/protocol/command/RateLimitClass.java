package io.synap.protocol.command;

/** A request's cost class in the client's rate limit. */
public enum RateLimitClass {
    /** Not at all, so that health checks and metrics always work. */
    FREE,
    /** Once. */
    GENERAL,
    /** As several requests, because it reads or changes much. */
    EXPENSIVE,
    /** In a separate quota, because another service has to be paid for it. */
    AI
}
