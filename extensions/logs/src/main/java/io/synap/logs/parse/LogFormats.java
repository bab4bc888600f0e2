package io.synap.logs.parse;

import io.synap.logs.parse.LinePattern.Node;
import io.synap.logs.parse.LinePattern.NodeType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Compiled log formats, of which the first that matches a line wins. Immutable, thread-safe. */
public final class LogFormats {
    /** The most formats per project. */
    public static final int COUNT_MAX = 32;

    public static final LogFormats NONE = new LogFormats(List.of(), /* isBuiltIn= */ false);

    private final List<LogFormat> textual = new ArrayList<>();
    private final List<LogFormat> structured = new ArrayList<>();
    /** The candidates for a line, by its first character. */
    private final LogFormat[][] byFirst = new LogFormat[LinePattern.SLOTS][];
    /** The built-in formats that start with a timestamp, indexed by the first non-blank character after it. */
    private final LogFormat[][] afterTime = new LogFormat[LinePattern.SLOTS][];

    private final boolean isBuiltIn;

    LogFormats(List<LogFormatDefinition> definitions, boolean isBuiltIn) {
        this.isBuiltIn = isBuiltIn;
        for (LogFormatDefinition each : definitions) {
            try {
                (each.fields().isEmpty() ? textual : structured).add(new LogFormat(each, isBuiltIn));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("format '" + each.name() + "': " + e.getMessage(), e);
            }
        }
        for (int slot = 0; slot < LinePattern.SLOTS; slot++) {
            List<LogFormat> untimed = new ArrayList<>();
            List<LogFormat> timed = new ArrayList<>();
            for (LogFormat each : textual) {
                Node start = each.identifier().start;
                boolean startsWithTime = isBuiltIn && start.type == NodeType.TIME;
                if (startsWithTime ? canFollowBlanks(start.next, slot) : start.firstSet[slot]) {
                    (startsWithTime ? timed : untimed).add(each);
                }
            }
            byFirst[slot] = untimed.toArray(new LogFormat[0]);
            afterTime[slot] = timed.toArray(new LogFormat[0]);
        }
    }

    private static boolean canFollowBlanks(Node node, int slot) {
        boolean anyBranchMatches = false;
        for (Node branch : node.branches) {
            anyBranchMatches |= canFollowBlanks(branch, slot);
        }
        return node.type == NodeType.BRANCH
                ? anyBranchMatches
                : node.type == NodeType.BLANKS ? canFollowBlanks(node.next, slot) : node.firstSet[slot];
    }

    /**
     * Validates and compiles the formats of a project.
     *
     * @throws IllegalArgumentException with a message for the user
     */
    public static LogFormats of(List<LogFormatDefinition> definitions) {
        if (definitions.size() > COUNT_MAX) {
            throw new IllegalArgumentException("a project has at most " + COUNT_MAX + " formats");
        }
        Set<String> names = new HashSet<>();
        for (LogFormatDefinition each : definitions) {
            if (!names.add(each.name())) {
                throw new IllegalArgumentException("two formats have the name '" + each.name() + "'");
            }
        }
        return definitions.isEmpty() ? NONE : new LogFormats(definitions, /* isBuiltIn= */ false);
    }

    /** The rows of the built-in table. Several can have one name. */
    public static List<LogFormatDefinition> builtIn() {
        return LogFormatTable.DEFINITIONS;
    }

    /**
     * Whether some format defines an entry start and the line matches none. A batch should not end before such a line.
     */
    boolean mayContinue(String line) {
        boolean hasEntryStart = false;
        for (LogFormat each : textual) {
            if (each.entryStart != null) {
                if (new LinePatternMatcher(new TimestampParser()).matches(each, each.entryStart, line)) {
                    return false;
                }
                hasEntryStart = true;
            }
        }
        return hasEntryStart;
    }

    /**
     * Returns the format that matches a first line, or null. The matcher then holds the captures.
     *
     * @param timeEnd the end of the line's leading timestamp, or -1; used only by built-in formats
     */
    @Nullable
    LogFormat find(String line, int timeEnd, LinePatternMatcher matcher) {
        if (textual.isEmpty()) {
            return null;
        }
        LogFormat[] candidates = timeEnd < 0 || !isBuiltIn
                ? byFirst[LinePattern.slot(line, 0)]
                : afterTime[LinePattern.slot(line, CharScanner.blanksEnd(line, timeEnd))];
        for (LogFormat each : candidates) {
            if (matcher.matches(each, each.identifier(), line)) {
                return each;
            }
        }
        // An exact match of any format wins over a lenient one.
        for (LogFormat each : candidates) {
            if (each.lenientFirstLine != null && matcher.matches(each, each.lenientFirstLine, line)) {
                return each;
            }
        }
        return null;
    }

    /** Returns the only format with this name that defines an entry start, or null. */
    @Nullable
    LogFormat withEntryStart(String name) {
        List<LogFormat> found = new ArrayList<>(textual);
        found.removeIf(each -> each.entryStart == null || !each.name.equals(name));
        return found.size() == 1 ? found.get(0) : null;
    }

    /** The format of a structured line. */
    @Nullable
    LogFormat find(StructuredLogFields fields) {
        for (LogFormat each : structured) {
            if (fields.hasAll(each.requiredFields)) {
                return each;
            }
        }
        return null;
    }
}
