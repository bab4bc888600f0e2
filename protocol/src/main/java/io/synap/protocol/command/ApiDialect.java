package io.synap.protocol.command;

/** The format of replies, events and errors. */
public enum ApiDialect {
    /** RFC 9457 problems; unknown fields are refused. */
    REST,
    /** {@code {"error","code"}}, as the hivellm/synap-compatible API has it; unknown fields are ignored. */
    SHORT
}
