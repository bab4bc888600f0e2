package io.synap.extension.command;

import io.synap.protocol.error.SynapException;

/** The syntax of the ids that users choose, such as those of projects, sources and schedules. Stateless. */
public final class ResourceIds {
    private static final int CHARS_MAX = 64;

    private ResourceIds() {}

    public static boolean isId(String text) {
        return isId(text, 0, text.length());
    }

    /** Whether the characters from {@code from} up to but excluding {@code to} are an id. */
    public static boolean isId(String text, int from, int to) {
        if (to <= from || to - from > CHARS_MAX) {
            return false;
        }
        for (int i = from; i < to; i++) {
            char c = text.charAt(i);
            boolean isLetterOrDigit = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
            if (!isLetterOrDigit && (i == from || (c != '.' && c != '_' && c != '-'))) {
                return false;
            }
        }
        return true;
    }

    /** @throws SynapException INVALID_ARGUMENT */
    public static String checkId(String kind, String id) {
        if (!isId(id)) {
            throw ExtensionRequest.invalid("the id of a " + kind
                    + " has 1 to 64 letters, digits and ._-, and starts with a letter or a digit");
        }
        return id;
    }
}
