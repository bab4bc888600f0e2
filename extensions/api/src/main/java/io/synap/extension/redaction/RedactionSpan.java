package io.synap.extension.redaction;

/**
 * A character range to redact.
 *
 * @param kind the placeholder name
 */
record RedactionSpan(int start, int end, String kind) {

    static final String SECRET = "secret";
}
