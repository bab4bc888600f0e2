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
    private static final int STEPS = 512;
    private static final int STEPS_PER_CHAR = 16;

    private record Capture(Node node, int from, int to) {}

    private final TimestampParser times;
    /** Of the last match, the last one first. */
    private final List<Capture> captures = new ArrayList<>();

    private String line = "";
    private long steps;

    LinePatternMatcher(TimestampParser times) {
        this.times = times;
    }

    /** Lets go of the last line. */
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
        steps = STEPS + (long) STEPS_PER_CHAR * text.length();
        if (!captures.isEmpty()) {
            captures.clear();
        }
        return match(format, pattern.start, 0);
    }

    /** Passes on what the last match has captured. */
    void applyTo(LogFormatValues values) {
        for (int i = captures.size() - 1; i >= 0; i--) {
            Capture each = captures.get(i);
            NodeType type = each.node.type;
            if (type == NodeType.TIME && each.node.text.equals("time")) {
                values.time(line, each.from, each.to);
            } else if (type == NodeType.QUOTED) {
                values.put(each.node.text, CharScanner.unescaped(line, each.from, each.to));
            } else if (type == NodeType.CSV && CharScanner.at(line, each.from) == '"') {
                int end = each.to > each.from + 1 && line.charAt(each.to - 1) == '"' ? each.to - 1 : each.to;
                values.put(each.node.text, line.substring(each.from + 1, end).replace("\"\"", "\""));
            } else {
                values.put(each.node.text, line.substring(each.from, type == NodeType.AHEAD ? line.length() : each.to));
            }
        }
    }

    private boolean match(LogFormat format, Node first, int from) {
        Node node = first;
        int at = from;
        for (; node.first[LinePattern.slot(line, at)] && --steps > 0; node = node.next) {
            if (node.type == NodeType.TEXT) {
                steps -= node.text.length() / STEPS_PER_CHAR;
                if (!line.startsWith(node.text, at)) {
                    return false;
                }
                at += node.text.length();
            } else if (node.type == NodeType.BLANKS) {
                at = charged(at, CharScanner.blanksEnd(line, at));
            } else {
                int end = matchValue(format, node, at);
                if (end >= 0 && !node.text.isEmpty()) {
                    captures.add(new Capture(node, at, end));
                }
                return end >= 0;
            }
        }
        return false;
    }

    private int charged(int from, int to) {
        steps -= Math.max(0, to - from);
        return to;
    }

    /** The end of the node's value, if the rest of the pattern matches too; else -1. */
    private int matchValue(LogFormat format, Node node, int at) {
        return switch (node.type) {
            case END, TEXT, BLANKS -> at == line.length() ? at : -1;
            case ANY -> node.next.type == NodeType.END ? line.length() : shortest(format, node, at);
            case WORD -> shortest(format, node, at + 1);
            case BRANCH, ONE_OF -> alternative(format, node, at);
            case AHEAD -> rest(format, node, at);
            case CHAR -> rest(format, node, at + 1);
            case INT, NUMBER -> rest(format, node, charged(at, numberEnd(at, node.type == NodeType.NUMBER)));
            case UPPER -> rest(format, node, charged(at, upperEnd(at)));
            case CLASS -> rest(format, node, classEnd(at));
            case QUOTED -> rest(format, node, charged(at, CharScanner.quoteEnd(line, at)));
            case CSV -> rest(format, node, charged(at, csvEnd(at)));
            case TIME -> rest(format, node, isInRun(at) ? -1 : format.timeEnd(line, at, times));
            case LEVEL -> rest(format, node, isInRun(at) ? -1 : format.levelEnd(line, at));
            case PAIRS -> rest(format, node, at == line.length() || startsPair(at) ? line.length() : -1);
        };
    }

    private int rest(LogFormat format, Node node, int end) {
        return end >= 0 && match(format, node.next, end) ? end : -1;
    }

    private boolean startsPair(int at) {
        charged(at, CharScanner.wordEnd(line, at));
        return LogfmtParser.equalsAt(line, at) >= 0;
    }

    /** Whether the index is between two letters or between two digits. */
    private boolean isInRun(int at) {
        char before = at == 0 ? ' ' : line.charAt(at - 1);
        return CharScanner.isDigit(before)
                ? CharScanner.isDigit(line.charAt(at))
                : CharScanner.isLetter(before) && CharScanner.isLetter(line.charAt(at));
    }

    private int shortest(LogFormat format, Node node, int from) {
        int stop = node.type == NodeType.WORD ? ' ' : -1;
        for (int end = from; end <= line.length() && --steps > 0; end++) {
            end = charged(end, nextCandidate(line, end, node.next.first, stop));
            if (match(format, node.next, end)) {
                return end;
            }
            if (CharScanner.at(line, end) <= stop) {
                break;
            }
        }
        return -1;
    }

    private static int nextCandidate(String line, int from, boolean[] follows, int stop) {
        for (int at = from; at < line.length(); at++) {
            char each = line.charAt(at);
            if (each <= stop || follows[Math.min(each, LinePattern.SLOTS - 1)]) {
                return at;
            }
        }
        return line.length();
    }

    private int alternative(LogFormat format, Node node, int at) {
        steps -= node.branches.length + node.words.length;
        for (Node branch : node.branches) {
            if (match(format, branch, at)) {
                return at;
            }
        }
        for (String word : node.words) {
            if (line.startsWith(word, at) && match(format, node.next, at + word.length())) {
                return at + word.length();
            }
        }
        return -1;
    }

    private int numberEnd(int at, boolean mayHaveFraction) {
        int start = CharScanner.isDigit(line.charAt(at)) ? at : at + 1;
        int end = mayHaveFraction ? CharScanner.decimalEnd(line, start) : CharScanner.digitsEnd(line, start);
        return end > start ? end : -1;
    }

    private int upperEnd(int at) {
        int end = at;
        while (CharScanner.isUpper(CharScanner.at(line, end))
                || CharScanner.isDigit(CharScanner.at(line, end))
                || CharScanner.at(line, end) == '_') {
            end++;
        }
        return end;
    }

    /** A class has a package, or starts with a capital. */
    private int classEnd(int at) {
        int end = at;
        while (CharScanner.isAlphanumeric(CharScanner.at(line, end)) || "._$".indexOf(CharScanner.at(line, end)) >= 0) {
            end++;
        }
        charged(at, end);
        return CharScanner.isUpper(line.charAt(at)) || line.indexOf('.', at, end) > at ? end : -1;
    }

    private int csvEnd(int at) {
        boolean isQuoted = false;
        int end = at;
        for (; end < line.length() && (isQuoted || line.charAt(end) != ','); end++) {
            isQuoted ^= line.charAt(end) == '"';
        }
        return end;
    }
}
