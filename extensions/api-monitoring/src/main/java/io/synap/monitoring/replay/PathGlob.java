package io.synap.monitoring.replay;

import io.synap.extension.command.ExtensionRequest;

/**
 * A glob for URL paths or JSON paths. {@code *} stands for any characters in one segment, and {@code **} for any
 * characters. Immutable.
 */
record PathGlob(String text) {
    private static final int CHARS_MAX = 256;

    /** @throws SynapException INVALID_ARGUMENT */
    static PathGlob of(String field, String text) {
        if (!text.startsWith("/") || text.length() > CHARS_MAX) {
            throw ExtensionRequest.invalid(field + " must start with /, and have at most " + CHARS_MAX + " characters");
        }
        return new PathGlob(text);
    }

    /** {@code /a/**} also matches {@code /a}. */
    boolean matches(String path) {
        return matches(text, path) || (text.endsWith("/**") && matches(text, path + "/"));
    }

    /** Whether the glob matches the path or one of its ancestors. */
    boolean covers(String path) {
        return matches(text + "/**", path + "/") || matches(path);
    }

    /**
     * Matches by dynamic programming, without backtracking: {@code ends[n]} is true if the pattern so far matches the
     * first n characters.
     */
    private static boolean matches(String pattern, String path) {
        boolean[] ends = new boolean[path.length() + 1];
        ends[0] = true;
        boolean canMatch = true;
        for (int index = 0; index < pattern.length() && canMatch; index++) {
            char symbol = pattern.charAt(index);
            if (symbol == '*') {
                boolean crossesSegments = pattern.startsWith("**", index);
                for (int n = 1; n < ends.length; n++) {
                    ends[n] |= ends[n - 1] && (crossesSegments || path.charAt(n - 1) != '/');
                }
            } else {
                canMatch = false;
                for (int n = ends.length - 1; n >= 0; n--) {
                    ends[n] = n > 0 && ends[n - 1] && path.charAt(n - 1) == symbol;
                    canMatch |= ends[n];
                }
            }
        }
        return ends[path.length()];
    }
}
