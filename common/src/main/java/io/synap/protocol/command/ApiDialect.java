package io.synap.protocol.command;

/** The format of replies, events and errors. */
public enum ApiDialect {
    /** RFC 9457 problems; unknown fields are refused. */
    REST,
    /** Errors are {@code {"error","code"}}, as in the hivellm/synap-compatible API; unknown fields are ignored. */
    SHORT
}
