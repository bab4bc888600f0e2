package io.synap.protocol.text;

import java.util.regex.Pattern;

/** Rewrites the JSON parser's error messages for the author of the text. Stateless. */
public final class JsonErrorMessages {
    /** A position in the text as Jackson writes it, with a note on Jackson's settings. */
    private static final Pattern SOURCE_LOCATION =
            Pattern.compile("\\[Source: [^;]*; line: ([0-9]+), column: ([0-9]+)]");

    private JsonErrorMessages() {}

    /** The message with positions written as "line 3, column 7". */
    public static String simplify(String message) {
        return SOURCE_LOCATION.matcher(message).replaceAll("line $1, column $2");
    }
}
