package io.synap.analysis.anomaly;

import io.synap.analysis.parse.Level;
import io.synap.analysis.records.RecordQuery.Found;

/** The level of a record, also if its format has none. Stateless. */
public final class Levels {
    private static final int CHARS_MAX = 60;
    private static final int LETTERS_MIN = 4;

    private Levels() {}

    public static Level of(Found record) {
        return of(record.entry().level(), record.stored().template());
    }

    /** For an unknown level, a word near the start of the template counts, if it is written as ERROR or as "error:". */
    static Level of(Level level, String template) {
        Level found = level;
        for (int from = 0, to; found == Level.UNKNOWN && from < Math.min(template.length(), CHARS_MAX); from = to + 1) {
            boolean isUpperCase = true;
            for (to = from; to < template.length() && Character.isLetter(template.charAt(to)); to++) {
                isUpperCase &= Character.isUpperCase(template.charAt(to));
            }
            if (to - from >= LETTERS_MIN && (isUpperCase || template.startsWith(":", to))) {
                found = Level.of(template.substring(from, to));
            }
        }
        return found;
    }
}
