package io.synap.logs.mining.pattern;

import io.synap.logs.parse.LogEntryLevel;
import java.util.Set;

/**
 * Bit masks of the three classes of log levels. A logging call rarely changes its level, so patterns merge only within
 * a class. The bits are stored. Stateless.
 */
final class SeverityClasses {
    static final int ROUTINE = 1;
    static final int WARNING = 2;
    static final int ERROR = 4;
    static final int ALL = ROUTINE | WARNING | ERROR;

    private SeverityClasses() {}

    static int of(LogEntryLevel level) {
        return switch (level) {
            case UNKNOWN, TRACE, DEBUG, INFO -> ROUTINE;
            case WARN -> WARNING;
            case ERROR, FATAL -> ERROR;
        };
    }

    /** The classes of a stored pattern's levels. A level that an earlier parser did not recognize can be in any class. */
    static int ofStoredLevels(Set<String> levels) {
        int classes = levels.isEmpty() ? ALL : 0;
        for (String text : levels) {
            LogEntryLevel level = LogEntryLevel.of(text);
            classes |= level == LogEntryLevel.UNKNOWN ? ALL : of(level);
        }
        return classes;
    }

    /** Gives equal tokens a different hash in each class. Pattern ids derive from this, so it must never change. */
    static long salt(long tokenHash, int severity) {
        return tokenHash + severity * 0x9E3779B97F4A7C15L;
    }
}
