package io.synap.client.change;

import io.synap.client.wire.Arguments;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Selects changes and the position to start from. Immutable.
 *
 * @param families any of kv, queue, stream, topic, system; empty for all
 * @param names patterns with {@code *}, {@code ?} and {@code [a-z]}; empty for all
 * @param cursor start after this position; empty to start with new changes
 */
public record ChangeOptions(List<String> families, List<String> names, Optional<String> cursor) {
    private static final ChangeOptions ALL = new ChangeOptions(List.of(), List.of(), Optional.empty());

    public ChangeOptions {
        families = List.copyOf(families);
        names = List.copyOf(names);
    }

    /** All new changes. */
    public static ChangeOptions all() {
        return ALL;
    }

    public ChangeOptions families(String... familyNames) {
        return new ChangeOptions(concat(families, List.of(familyNames)), names, cursor);
    }

    public ChangeOptions matching(String... patterns) {
        return new ChangeOptions(families, concat(names, List.of(patterns)), cursor);
    }

    /** Starts after this cursor; {@code first} stands for the oldest change that is kept. */
    public ChangeOptions behind(String startCursor) {
        return new ChangeOptions(families, names, Optional.of(startCursor));
    }

    private static List<String> concat(List<String> before, Collection<String> more) {
        List<String> all = new ArrayList<>(before);
        all.addAll(more);
        return all;
    }

    Arguments arguments() {
        Arguments arguments = Arguments.none();
        if (!families.isEmpty()) {
            arguments.texts("families", families);
        }
        if (!names.isEmpty()) {
            arguments.texts("match", names);
        }
        return arguments;
    }
}
