package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import java.util.HexFormat;
import java.util.Map;

/**
 * The patterns of Lua 5.1. Lua's own matcher cannot be stopped, and a long pattern overflows its stack. Confined to the thread of its
 * interpreter.
 */
final class LuaPatternMatcher {
    private static final int CAPTURES_MAX = 32;
    private static final int OPEN = -1;
    private static final int POSITION = -2;
    private static final long FAILED = 0;

    private final LuaStackFrame frame;
    private final long[] starts = new long[CAPTURES_MAX];
    private final int[] lengths = new int[CAPTURES_MAX];
    private long subject;
    private long end;
    private long matchStart;
    private int captures;

    LuaPatternMatcher(LuaStackFrame frame) {
        this.frame = frame;
    }

    void addTo(Map<String, LuaStackFrame.Builtin> all) {
        all.put("string.find", _ -> find());
        all.put("string.match", _ -> {
            long matchEnd = search(true);
            return matchEnd == FAILED ? frame.pushNil() : pushCaptures(matchEnd, true);
        });
        all.put("own.gsub", _ -> step(true));
        all.put("own.gmatch", _ -> step(false));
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

    /** For gsub and gmatch: the range of the next match, and its captures or the whole match. */
    private int step(boolean anchors) {
        long matchEnd = search(anchors);
        return matchEnd == FAILED ? 0 : pushRange(matchEnd) + pushCaptures(matchEnd, true);
    }

    private long searchPlain(long text, int length) {
        captures = 0;
        for (matchStart = begin(); matchStart + length <= end; matchStart++) {
            frame.check();
            if (RawMemory.same(matchStart, text, length)) {
                return matchStart + length;
            }
        }
        return FAILED;
    }

    private long search(boolean anchors) {
        matchStart = begin();
        long pattern = frame.bytes(2);
        boolean isAnchored = anchors && octet(pattern) == '^';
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

    private int pushCaptures(long matchEnd, boolean orWhole) {
        if (captures == 0) {
            return orWhole ? frame.push(matchStart, (int) (matchEnd - matchStart)) : 0;
        }
        frame.reserve(captures, "too many captures");
        for (int i = 0; i < captures; i++) {
            // Each capture can be as large as the subject, and no allocation of a Java function is refused.
            frame.check();
            if (lengths[i] == OPEN) {
                throw new LuaError("unfinished capture");
            }
            var _ = lengths[i] == POSITION
                    ? frame.push((double) (starts[i] - subject + 1))
                    : frame.push(starts[i], lengths[i]);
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
            frame.check();
            int first = octet(item);
            int second = first == 0 ? 0 : octet(item + 1);
            if (first == 0) {
                return at;
            } else if (first == '(' || first == ')') {
                return first == '(' ? open(at, item + 1, depth) : close(at, item + 1, depth);
            } else if (first == '$' && second == 0) {
                return at == end ? at : FAILED;
            } else if (first == '%' && second == 'b') {
                at = balanced(at, item + 2);
                item += 4;
            } else if (first == '%' && second == 'f') {
                at = frontier(at, item + 2);
                item = endOfClass(item + 2);
            } else if (first == '%' && second >= '0' && second <= '9') {
                at = repeatedCapture(at, second - '1');
                item += 2;
            } else {
                long next = endOfClass(item);
                int suffix = octet(next);
                if (suffix == '?' || suffix == '*' || suffix == '+' || suffix == '-') {
                    return suffix == '-' ? shortest(at, item, next, depth) : longest(at, item, next, depth);
                }
                at = accepts(at, item, next) ? at + 1 : FAILED;
                item = next;
            }
        }
        return FAILED;
    }

    private long longest(long from, long item, long suffix, int depth) {
        long last = octet(suffix) == '?' ? from + 1 : end;
        long at = from;
        while (at < last && accepts(at, item, suffix)) {
            at++;
        }
        long matchEnd = FAILED;
        for (long least = octet(suffix) == '+' ? from + 1 : from; at >= least && matchEnd == FAILED; at--) {
            matchEnd = match(at, suffix + 1, depth + 1);
        }
        return matchEnd;
    }

    private long shortest(long from, long item, long suffix, int depth) {
        for (long at = from; ; at++) {
            long matchEnd = match(at, suffix + 1, depth + 1);
            if (matchEnd != FAILED || !accepts(at, item, suffix)) {
                return matchEnd;
            }
        }
    }

    private long open(long at, long rest, int depth) {
        if (captures == CAPTURES_MAX) {
            throw new LuaError("too many captures");
        }
        boolean isPosition = octet(rest) == ')';
        starts[captures] = at;
        lengths[captures++] = isPosition ? POSITION : OPEN;
        long matchEnd = match(at, isPosition ? rest + 1 : rest, depth + 1);
        captures -= matchEnd == FAILED ? 1 : 0;
        return matchEnd;
    }

    private long close(long at, long rest, int depth) {
        int last = captures - 1;
        while (last >= 0 && lengths[last] != OPEN) {
            last--;
        }
        if (last < 0) {
            throw new LuaError("invalid pattern capture");
        }
        lengths[last] = (int) (at - starts[last]);
        long matchEnd = match(at, rest, depth + 1);
        lengths[last] = matchEnd == FAILED ? OPEN : lengths[last];
        return matchEnd;
    }

    private long repeatedCapture(long at, int index) {
        if (index < 0 || index >= captures || lengths[index] == OPEN) {
            throw new LuaError("invalid capture index");
        }
        int length = lengths[index];
        return length >= 0 && length <= end - at && RawMemory.same(starts[index], at, length) ? at + length : FAILED;
    }

    private long balanced(long from, long pair) {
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
    private long frontier(long at, long set) {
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
        frame.check();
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
