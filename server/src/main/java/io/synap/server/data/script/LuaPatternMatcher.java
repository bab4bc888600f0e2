package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import java.util.HexFormat;
import java.util.Map;

/**
 * Implements Lua 5.1 pattern matching in Java, because the native matcher cannot be interrupted and a long pattern
 * overflows its stack. Positions in the subject and the pattern are native addresses. Confined to the thread of its
 * interpreter.
 */
final class LuaPatternMatcher {
    private static final int CAPTURES_MAX = 32;
    /** With {@link #POSITION}, a special capture length: the capture is unfinished, or is a position capture. */
    private static final int OPEN = -1;

    private static final int POSITION = -2;
    private static final long FAILED = 0;

    private final LuaStackFrame frame;
    private final long[] captureStarts = new long[CAPTURES_MAX];
    private final int[] captureLengths = new int[CAPTURES_MAX];
    private long subject;
    private long end;
    private long matchStart;
    private int captures;

    LuaPatternMatcher(LuaStackFrame frame) {
        this.frame = frame;
    }

    void addTo(Map<String, LuaStackFrame.Builtin> builtins) {
        builtins.put("string.find", _ -> find());
        builtins.put("string.match", _ -> {
            long matchEnd = search(true);
            return matchEnd == FAILED ? frame.pushNil() : pushCaptures(matchEnd, true);
        });
        builtins.put("own.gsub", _ -> nextMatch(true));
        builtins.put("own.gmatch", _ -> nextMatch(false));
    }

    /** Reads the subject, and returns the address at which the search begins. */
    private long begin() {
        subject = frame.bytes(1);
        int length = frame.length();
        end = subject + length;
        long position = frame.integer(3, 1);
        return subject + Math.clamp(position < 0 ? position + length : position - 1, 0, length);
    }

    private int find() {
        long pattern = frame.bytes(2);
        int length = frame.length();
        boolean isPlain = true;
        for (long at = pattern; isPlain && RawMemory.getByte(at) != 0; at++) {
            isPlain = "^$*+?.([%-".indexOf(RawMemory.getByte(at)) < 0;
        }
        long matchEnd = isPlain || frame.isTrue(4) ? searchPlain(pattern, length) : search(true);
        return matchEnd == FAILED ? frame.pushNil() : pushRange(matchEnd) + pushCaptures(matchEnd, false);
    }

    /** Pushes the range of the next match, and its captures or the whole match. Used by gsub and gmatch. */
    private int nextMatch(boolean allowAnchor) {
        long matchEnd = search(allowAnchor);
        return matchEnd == FAILED ? 0 : pushRange(matchEnd) + pushCaptures(matchEnd, true);
    }

    private long searchPlain(long text, int length) {
        captures = 0;
        for (matchStart = begin(); matchStart + length <= end; matchStart++) {
            frame.checkNotStopped();
            if (RawMemory.same(matchStart, text, length)) {
                return matchStart + length;
            }
        }
        return FAILED;
    }

    private long search(boolean allowAnchor) {
        matchStart = begin();
        long pattern = frame.bytes(2);
        boolean isAnchored = allowAnchor && octet(pattern) == '^';
        for (; ; matchStart++) {
            captures = 0;
            long matchEnd = match(matchStart, isAnchored ? pattern + 1 : pattern, 0);
            if (matchEnd != FAILED || isAnchored || matchStart == end) {
                return matchEnd;
            }
        }
    }

    private int pushRange(long matchEnd) {
        return frame.push((double) (matchStart - subject + 1)) + frame.push((double) (matchEnd - subject));
    }

    private int pushCaptures(long matchEnd, boolean defaultToWholeMatch) {
        if (captures == 0) {
            return defaultToWholeMatch ? frame.push(matchStart, (int) (matchEnd - matchStart)) : 0;
        }
        frame.reserve(captures, "too many captures");
        for (int i = 0; i < captures; i++) {
            // Check the limits for each capture: it can be as large as the subject, and allocations by builtins are
            // never refused.
            frame.checkNotStopped();
            if (captureLengths[i] == OPEN) {
                throw new LuaError("unfinished capture");
            }
            var _ = captureLengths[i] == POSITION
                    ? frame.push((double) (captureStarts[i] - subject + 1))
                    : frame.push(captureStarts[i], captureLengths[i]);
        }
        return captures;
    }

    private static int octet(long address) {
        return RawMemory.getUnsignedByte(address);
    }

    /** Returns the end of the match of the rest of a pattern, which ends at a zero byte. */
    private long match(long from, long pattern, int depth) {
        if (depth > LuaStackFrame.DEPTH_MAX) {
            throw new LuaError("pattern too complex");
        }
        long at = from;
        for (long item = pattern; at != FAILED; ) {
            frame.checkNotStopped();
            int first = octet(item);
            int second = first == 0 ? 0 : octet(item + 1);
            if (first == 0) {
                return at;
            } else if (first == '(' || first == ')') {
                return first == '(' ? startCapture(at, item + 1, depth) : endCapture(at, item + 1, depth);
            } else if (first == '$' && second == 0) {
                return at == end ? at : FAILED;
            } else if (first == '%' && second == 'b') {
                at = matchBalanced(at, item + 2);
                item += 4;
            } else if (first == '%' && second == 'f') {
                at = matchFrontier(at, item + 2);
                item = endOfClass(item + 2);
            } else if (first == '%' && second >= '0' && second <= '9') {
                at = matchBackReference(at, second - '1');
                item += 2;
            } else {
                long next = endOfClass(item);
                int suffix = octet(next);
                if (suffix == '?' || suffix == '*' || suffix == '+' || suffix == '-') {
                    return suffix == '-' ? matchLazy(at, item, next, depth) : matchGreedy(at, item, next, depth);
                }
                at = accepts(at, item, next) ? at + 1 : FAILED;
                item = next;
            }
        }
        return FAILED;
    }

    private long matchGreedy(long from, long item, long suffix, int depth) {
        long last = octet(suffix) == '?' ? from + 1 : end;
        long at = from;
        while (at < last && accepts(at, item, suffix)) {
            at++;
        }
        long matchEnd = FAILED;
        for (long minEnd = octet(suffix) == '+' ? from + 1 : from; at >= minEnd && matchEnd == FAILED; at--) {
            matchEnd = match(at, suffix + 1, depth + 1);
        }
        return matchEnd;
    }

    private long matchLazy(long from, long item, long suffix, int depth) {
        for (long at = from; ; at++) {
            long matchEnd = match(at, suffix + 1, depth + 1);
            if (matchEnd != FAILED || !accepts(at, item, suffix)) {
                return matchEnd;
            }
        }
    }

    private long startCapture(long at, long rest, int depth) {
        if (captures == CAPTURES_MAX) {
            throw new LuaError("too many captures");
        }
        boolean isPosition = octet(rest) == ')';
        captureStarts[captures] = at;
        captureLengths[captures++] = isPosition ? POSITION : OPEN;
        long matchEnd = match(at, isPosition ? rest + 1 : rest, depth + 1);
        captures -= matchEnd == FAILED ? 1 : 0;
        return matchEnd;
    }

    private long endCapture(long at, long rest, int depth) {
        int last = captures - 1;
        while (last >= 0 && captureLengths[last] != OPEN) {
            last--;
        }
        if (last < 0) {
            throw new LuaError("invalid pattern capture");
        }
        captureLengths[last] = (int) (at - captureStarts[last]);
        long matchEnd = match(at, rest, depth + 1);
        captureLengths[last] = matchEnd == FAILED ? OPEN : captureLengths[last];
        return matchEnd;
    }

    private long matchBackReference(long at, int index) {
        if (index < 0 || index >= captures || captureLengths[index] == OPEN) {
            throw new LuaError("invalid capture index");
        }
        int length = captureLengths[index];
        return length >= 0 && length <= end - at && RawMemory.same(captureStarts[index], at, length)
                ? at + length
                : FAILED;
    }

    private long matchBalanced(long from, long pair) {
        if (octet(pair) == 0 || octet(pair + 1) == 0) {
            throw new LuaError("unbalanced pattern");
        }
        int open = octet(from) == octet(pair) ? 1 : 0;
        for (long at = from + 1; open > 0 && at < end; at++) {
            open += octet(at) == octet(pair + 1) ? -1 : octet(at) == octet(pair) ? 1 : 0;
            if (open == 0) {
                return at + 1;
            }
        }
        return FAILED;
    }

    @SuppressWarnings("OrphanedFormatString") // It is a pattern of Lua.
    private long matchFrontier(long at, long set) {
        if (octet(set) != '[') {
            throw new LuaError("missing '[' after '%f' in pattern");
        }
        long last = endOfClass(set) - 1;
        return !isInSet(at == subject ? 0 : octet(at - 1), set, last) && isInSet(octet(at), set, last) ? at : FAILED;
    }

    private static long endOfClass(long item) {
        if (octet(item) == '%' && octet(item + 1) == 0) {
            throw new LuaError("malformed pattern (ends with '%')");
        }
        if (octet(item) != '[') {
            return item + (octet(item) == '%' ? 2 : 1);
        }
        long at = item + (octet(item + 1) == '^' ? 2 : 1);
        do {
            if (octet(at) == 0) {
                throw new LuaError("malformed pattern (missing ']')");
            }
            at += octet(at) == '%' && octet(at + 1) != 0 ? 2 : 1;
        } while (octet(at) != ']');
        return at + 1;
    }

    private boolean accepts(long at, long item, long next) {
        return at < end
                && switch (octet(item)) {
                    case '.' -> true;
                    case '%' -> isInClass(octet(at), octet(item + 1));
                    case '[' -> isInSet(octet(at), item, next - 1);
                    default -> octet(item) == octet(at);
                };
    }

    private boolean isInSet(int character, long set, long last) {
        frame.checkNotStopped();
        boolean isNegated = octet(set + 1) == '^';
        boolean found = false;
        for (long at = set + (isNegated ? 2 : 1); at < last && !found; at++) {
            if (octet(at) == '%') {
                found = isInClass(character, octet(++at));
            } else if (octet(at + 1) == '-' && at + 2 < last) {
                found = octet(at) <= character && character <= octet(at + 2);
                at += 2;
            } else {
                found = octet(at) == character;
            }
        }
        return found != isNegated;
    }

    private static boolean isInClass(int character, int name) {
        boolean isNegated = name >= 'A' && name <= 'Z';
        int kind = isNegated ? name + ('a' - 'A') : name;
        if ("acdlpsuwxz".indexOf(kind) < 0) {
            return name == character;
        }
        boolean found = character < 0x80
                && switch (kind) {
                    case 'a' -> Character.isLetter(character);
                    case 'c' -> Character.isISOControl(character);
                    case 'd' -> Character.isDigit(character);
                    case 'l' -> Character.isLowerCase(character);
                    case 'p' -> character > ' ' && character < 0x7f && !Character.isLetterOrDigit(character);
                    case 's' -> character == ' ' || (character >= '\t' && character <= '\r');
                    case 'u' -> Character.isUpperCase(character);
                    case 'w' -> Character.isLetterOrDigit(character);
                    case 'x' -> HexFormat.isHexDigit(character);
                    default -> character == 0;
                };
        return found != isNegated;
    }
}
