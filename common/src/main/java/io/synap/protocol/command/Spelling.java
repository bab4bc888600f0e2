package io.synap.protocol.command;

/**
 * How a {@link Field} appears in the canonical HTTP API, where names are in snake case and times in milliseconds.
 * Immutable.
 */
public sealed interface Spelling {
    enum Plain implements Spelling {
        /** The field appears as declared. */
        CANONICAL,
        /** The field is omitted, because another field replaces it. */
        SUPERSEDED
    }

    /**
     * The field appears under another name. The HTTP transport translates requests, and adds that name to responses.
     *
     * @param description empty to use the field's description
     */
    record Translated(String name, Format declared, String description) implements Spelling {}

    /** The format of a translated field. Unless it is {@link #SAME}, the canonical field is a number of milliseconds. */
    enum Format {
        SAME,
        /** An argument that takes milliseconds, among other forms. */
        MILLIS_OR_TEXT,
        SECONDS,
        /** An argument such as {@code 60s}. */
        SECONDS_WITH_UNIT,
        MICROSECONDS,
        ISO_8601
    }
}
