package io.synap.logs.parse;

import io.synap.logs.parse.LinePattern.Node;
import io.synap.logs.parse.LinePattern.NodeType;
import java.util.ArrayList;
import java.util.List;

/**
 * Matches lines with patterns by backtracking. A match fails after a number of steps that is linear in the length of the line.
 * Confined to one thread.
 */
final class LinePatternMatcher {
    private static final int BASE_STEPS = 512;
    private static final int STEPS_PER_CHAR = 16;

    private record Capture(Node node, int from, int to) {}

    private final TimestampParser timestampParser;
    /** The captures of the last match, in reverse order. */
    private final List<Capture> captures = new ArrayList<>();

    private String line = "";
    private long remainingSteps;

    LinePatternMatcher(TimestampParser timestampParser) {
        this.timestampParser = timestampParser;
    }

    /** Drops the reference to the last line. */
    void clear() {
        line = "";
    }

    boolean matches(LogFormat format, LinePattern pattern, String text) {
        return pattern.mayMatch(text)
                && (matchesExactly(format, pattern, text)
                        || (!text.isEmpty()
                                && text.charAt(text.length() - 1) <= ' '
                                && matchesExactly(format, pattern, text.stripTrailing())));
    }

    private boolean matchesExactly(LogFormat format, LinePattern pattern, String text) {
        line = text;
        remainingSteps = BASE_STEPS + (long) STEPS_PER_CHAR * text.length();
        if (!captures.isEmpty()) {
            captures.clear();
        }
        return match(format, pattern.start, 0);
    }

    /** Copies the captures of the last match to {@code values}. */
    void applyTo(LogFormatValues values) {
        for (int i = captures.size() - 1; i >= 0; i--) {
            Capture capture = captures.get(i);
            NodeType type = capture.node.type;
            if (type == NodeType.TIME && capture.node.text.equals("time")) {
                values.time(line, capture.from, capture.to);
            } else if (type == NodeType.QUOTED) {
                values.put(capture.node.text, CharScanner.unescape(line, capture.from, capture.to));
            } else if (type == NodeType.CSV && CharScanner.at(line, capture.from) == '"') {
                int end = capture.to > capture.from + 1 && line.charAt(capture.to - 1) == '"'
                        ? capture.to - 1
                        : capture.to;
                values.put(
                        capture.node.text, line.substring(capture.from + 1, end).replace("\"\"", "\""));
            } else {
                values.put(
                        capture.node.text,
                        line.substring(capture.from, type == NodeType.AHEAD ? line.length() : capture.to));
            }
        }
    }

    /**
     * Whether the pattern from this node on matches the rest of the line. A node's FIRST set (its possible first
     * characters) rejects mismatches early. Captures are added as the recursion unwinds.
     */
    private boolean match(LogFormat format, Node first, int from) {
        Node node = first;
        int position = from;
        for (; node.firstSet[LinePattern.slot(line, position)] && --remainingSteps > 0; node = node.next) {
            if (node.type == NodeType.TEXT) {
                remainingSteps -= node.text.length() / STEPS_PER_CHAR;
                if (!line.startsWith(node.text, position)) {
                    return false;
                }
                position += node.text.length();
            } else if (node.type == NodeType.BLANKS) {
                position = chargeSteps(position, CharScanner.blanksEnd(line, position));
            } else {
                int end = matchValue(format, node, position);
                if (end >= 0 && !node.text.isEmpty()) {
                    captures.add(new Capture(node, position, end));
                }
                return end >= 0;
            }
        }
        return false;
    }

    /** Deducts the scanned characters from the step budget, and returns {@code to}. */
    private int chargeSteps(int from, int to) {
        remainingSteps -= Math.max(0, to - from);
        return to;
    }

    /** The end of the node's value, if the rest of the pattern matches too; else -1. */
    private int matchValue(LogFormat format, Node node, int position) {
        return switch (node.type) {
            case END, TEXT, BLANKS -> position == line.length() ? position : -1;
            case ANY -> node.next.type == NodeType.END ? line.length() : matchShortest(format, node, position);
            case WORD -> matchShortest(format, node, position + 1);
            case BRANCH, ONE_OF -> matchAlternative(format, node, position);
            case AHEAD -> matchRest(format, node, position);
            case CHAR -> matchRest(format, node, position + 1);
            case INT, NUMBER ->
                matchRest(format, node, chargeSteps(position, numberEnd(position, node.type == NodeType.NUMBER)));
            case UPPER -> matchRest(format, node, chargeSteps(position, upperEnd(position)));
            case CLASS -> matchRest(format, node, classEnd(position));
            case QUOTED -> matchRest(format, node, chargeSteps(position, CharScanner.quoteEnd(line, position)));
            case CSV -> matchRest(format, node, chargeSteps(position, csvEnd(position)));
            case TIME ->
                matchRest(
                        format,
                        node,
                        isInsideWordOrNumber(position) ? -1 : format.timeEnd(line, position, timestampParser));
            case LEVEL ->
                matchRest(format, node, isInsideWordOrNumber(position) ? -1 : format.levelEnd(line, position));
            case PAIRS ->
                matchRest(format, node, position == line.length() || startsPair(position) ? line.length() : -1);
        };
    }

    private int matchRest(LogFormat format, Node node, int end) {
        return end >= 0 && match(format, node.next, end) ? end : -1;
    }

    /** Whether a logfmt key=value pair starts at this index. */
    private boolean startsPair(int position) {
        chargeSteps(position, CharScanner.wordEnd(line, position));
        return LogfmtParser.equalsAt(line, position) >= 0;
    }

    /** Whether the index is between two letters or between two digits. */
    private boolean isInsideWordOrNumber(int position) {
        char before = position == 0 ? ' ' : line.charAt(position - 1);
        return CharScanner.isDigit(before)
                ? CharScanner.isDigit(line.charAt(position))
                : CharScanner.isLetter(before) && CharScanner.isLetter(line.charAt(position));
    }

    /**
     * Matches lazily, like {@code .*?}: returns the first end from which the rest of the pattern matches, or -1. A WORD
     * node cannot extend past whitespace.
     */
    private int matchShortest(LogFormat format, Node node, int from) {
        int stop = node.type == NodeType.WORD ? ' ' : -1;
        for (int end = from; end <= line.length() && --remainingSteps > 0; end++) {
            end = chargeSteps(end, nextCandidate(line, end, node.next.firstSet, stop));
            if (match(format, node.next, end)) {
                return end;
            }
            if (CharScanner.at(line, end) <= stop) {
                break;
            }
        }
        return -1;
    }

    /**
     * Returns the next index whose character can start the following node or has a code up to {@code stop}; otherwise
     * the line length.
     *
     * @param stop a space to stop at whitespace, or -1 for no such stop
     */
    private static int nextCandidate(String line, int from, boolean[] nextFirstSet, int stop) {
        for (int position = from; position < line.length(); position++) {
            char c = line.charAt(position);
            if (c <= stop || nextFirstSet[Math.min(c, LinePattern.SLOTS - 1)]) {
                return position;
            }
        }
        return line.length();
    }

    private int matchAlternative(LogFormat format, Node node, int position) {
        remainingSteps -= node.branches.length + node.words.length;
        for (Node branch : node.branches) {
            if (match(format, branch, position)) {
                return position;
            }
        }
        for (String word : node.words) {
            if (line.startsWith(word, position) && match(format, node.next, position + word.length())) {
                return position + word.length();
            }
        }
        return -1;
    }

    private int numberEnd(int position, boolean mayHaveFraction) {
        int start = CharScanner.isDigit(line.charAt(position)) ? position : position + 1;
        int end = mayHaveFraction ? CharScanner.decimalEnd(line, start) : CharScanner.digitsEnd(line, start);
        return end > start ? end : -1;
    }

    private int upperEnd(int position) {
        int end = position;
        while (CharScanner.isUpper(CharScanner.at(line, end))
                || CharScanner.isDigit(CharScanner.at(line, end))
                || CharScanner.at(line, end) == '_') {
            end++;
        }
        return end;
    }

    /**
     * Returns the end of the class name at this index, or -1. The name must contain a dot or start with a capital
     * letter.
     */
    private int classEnd(int position) {
        int end = position;
        while (CharScanner.isAlphanumeric(CharScanner.at(line, end)) || "._$".indexOf(CharScanner.at(line, end)) >= 0) {
            end++;
        }
        chargeSteps(position, end);
        return CharScanner.isUpper(line.charAt(position)) || line.indexOf('.', position, end) > position ? end : -1;
    }

    private int csvEnd(int position) {
        boolean isQuoted = false;
        int end = position;
        for (; end < line.length() && (isQuoted || line.charAt(end) != ','); end++) {
            isQuoted ^= line.charAt(end) == '"';
        }
        return end;
    }
}
