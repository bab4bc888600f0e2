package io.synap.protocol.command;

/** The format of replies, events and errors. */
public enum ApiDialect {
    /** RFC 9457 problems. */
    REST,
    /** Errors are {@code {"error","code"}}, as in the hivellm/synap-compatible API. */
    SHORT
}
