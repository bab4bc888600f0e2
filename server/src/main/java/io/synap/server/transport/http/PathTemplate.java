package io.synap.server.transport.http;

import io.synap.protocol.command.CommandRoute;
import io.synap.server.core.value.NativeByteString;
import java.util.Arrays;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A path template such as {@code /kv/{key}}. Immutable. A variable matches one non-empty segment of the raw, undecoded
 * path.
 */
final class PathTemplate {
    /** The texts before, between and after the variables. */
    private final String[] literals;

    private final String shape;

    PathTemplate(String template) {
        literals = template.split("\\{", -1);
        for (int i = 1; i < literals.length; i++) {
            // Removes the rest of the variable.
            literals[i] = literals[i].substring(segmentEnd(literals[i], 0));
        }
        shape = String.join("{}", literals);
        if (resource(shape).contains("{")) {
            throw new IllegalArgumentException("a route must begin with a literal resource: " + template);
        }
    }

    /** The start of a path or template, such as {@code /api/v1/queues} or {@code /queue}. */
    static String resource(String path) {
        int end = path.indexOf('/', path.startsWith(CommandRoute.PREFIX) ? CommandRoute.PREFIX.length() + 1 : 1);
        return end < 0 ? path : path.substring(0, end);
    }

    /** The template without the names of its variables. A literal sorts before the brace of a variable. */
    String shape() {
        return shape;
    }

    String regex() {
        return Arrays.stream(literals).map(Pattern::quote).collect(Collectors.joining("[^/]++"));
    }

    int segments() {
        return shape.split("/", -1).length - 1;
    }

    int variables() {
        return literals.length - 1;
    }

    /** Matches the same paths as {@link #regex}, but without allocation. */
    boolean matches(String path) {
        if (!path.startsWith(literals[0])) {
            return false;
        }
        int from = literals[0].length();
        for (int i = 1; i < literals.length; i++) {
            int to = segmentEnd(path, from);
            if (to == from || !path.startsWith(literals[i], to)) {
                return false;
            }
            from = to + literals[i].length();
        }
        return from == path.length();
    }

    /** Decodes a variable of a path that matches. */
    void decode(String path, int variable, NativeByteString target) {
        int from = literals[0].length();
        for (int i = 1; i <= variable; i++) {
            from = segmentEnd(path, from) + literals[i].length();
        }
        target.setPercentDecoded(path, from, segmentEnd(path, from));
    }

    private static int segmentEnd(String path, int from) {
        int slash = path.indexOf('/', from);
        return slash < 0 ? path.length() : slash;
    }
}
