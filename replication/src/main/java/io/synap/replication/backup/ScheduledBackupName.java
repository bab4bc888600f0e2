package io.synap.replication.backup;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The folder name of a scheduled backup, such as {@code 2027-01-09T021700Z-9f3c51ab-17}. Immutable.
 *
 * @param started the wall time of its start; the name has whole seconds
 * @param series the random id of the server or cluster that has taken it
 * @param number its position in the series, from 1. It orders backups, because the wall clock can step
 */
public record ScheduledBackupName(State state, Instant started, int series, long number) {
    /** The state of a backup, which is the prefix of its name. */
    public enum State {
        VERIFIED(""),
        /** It lacks data that its server had lost. */
        INCOMPLETE("incomplete-"),
        /** It is being written or deleted, or that was interrupted. */
        UNFINISHED(".unfinished-");

        private final String prefix;

        State(String prefix) {
            this.prefix = prefix;
        }
    }

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);
    private static final Pattern NAME = Pattern.compile("(.*)([-0-9]{10}T[0-9]{6}Z)-([0-9a-f]{8})-([1-9][0-9]{0,17})");

    /** Returns empty for every text that {@link #toString} does not produce. */
    public static Optional<ScheduledBackupName> parse(String text) {
        Matcher name = NAME.matcher(text);
        if (!name.matches()) {
            return Optional.empty();
        }
        try {
            Instant started = TIME.parse(name.group(2), Instant::from);
            int series = HexFormat.fromHexDigits(name.group(3));
            long number = Long.parseLong(name.group(4));
            return Stream.of(State.values())
                    .map(state -> new ScheduledBackupName(state, started, series, number))
                    .filter(candidate -> candidate.toString().equals(text))
                    .findAny();
        } catch (DateTimeParseException _) {
            return Optional.empty();
        }
    }

    public ScheduledBackupName with(State other) {
        return new ScheduledBackupName(other, started, series, number);
    }

    @Override
    public String toString() {
        return state.prefix + TIME.format(started) + "-" + HexFormat.of().toHexDigits(series) + "-" + number;
    }
}
