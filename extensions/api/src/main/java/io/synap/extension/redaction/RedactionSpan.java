package io.synap.extension.redaction;

/**
 * A part of a text that is replaced.
 *
 * @param kind the name of its placeholder
 */
record RedactionSpan(int start, int end, String kind) {

    static final String SECRET = "secret";
}
