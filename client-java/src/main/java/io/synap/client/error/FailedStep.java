package io.synap.client.error;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The step that has failed a transaction. Immutable.
 *
 * @param index counts from 0; conditions are steps too
 * @param item the element of its batch, if the server knows it
 */
public record FailedStep(int index, String command, OptionalInt item) {
    private static final Pattern PREFIX = Pattern.compile("step (\\d{1,9}) \\(([^)]+)\\)(?:, item (\\d{1,9}))?: ");

    static Optional<FailedStep> of(String message) {
        Matcher named = PREFIX.matcher(message);
        if (!named.lookingAt()) {
            return Optional.empty();
        }
        String item = named.group(3);
        return Optional.of(new FailedStep(
                Integer.parseInt(named.group(1)),
                named.group(2),
                item == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(item))));
    }
}
