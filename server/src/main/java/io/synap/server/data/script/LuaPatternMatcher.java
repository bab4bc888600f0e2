package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import java.util.HexFormat;
import java.util.Map;

/**
 * Implements Lua 5.1 pattern matching in Java, because the native matcher cannot be interrupted and a long pattern
 * overflows its stack. It is a backtracking matcher with the structure of Lua's {@code lstrlib.c}. Confined to the
 * thread of its interpreter.
 *
 * <p>All positions are native addresses: {@code at} and {@code from} point into the subject (the searched string), and
 * {@code item}, {@code set} and {@code rest} into the pattern. The match methods return the address after the match, or
 * {@link #FAILED}. The Lua arguments are those of {@code string.find}: subject, pattern, start index and plain flag.
 */
final class LuaPatternMatcher {
    private static final int CAPTURES_MAX = 32;

    /** A special capture length: the closing parenthesis has not been matched yet. */
    private static final int CAPTURE_UNFINISHED = -1;

    /** A special capture length: the capture is {@code ()}, which yields a position. */
    private static final int CAPTURE_POSITION = -2;

    private static final long FAILED = 0;

    private final LuaStackFrame frame;
    private final long[] captureStarts = new long[CAPTURES_MAX];
    private final int[] captureLengths = new int[CAPTURES_MAX];
    private long subject;
    private long subjectEnd;
    private long matchStart;
    private int captureCount;

    LuaPatternMatcher(LuaStackFrame frame) {
        this.frame = frame;
    }

    void addTo(Map<String, LuaStackFrame.Builtin> builtins) {
        builtins.put("string.find", _ -> find());
        builtins.put("string.match", _ -> {
            long matchEnd = search(true);
            return matchEnd == FAILED ? frame.pushNil() : pushCaptures(matchEnd, /* defaultToWholeMatch= */ true);
        });
        // Builtins named own.* are private helpers of sandbox.lua.
        builtins.put("own.gsub", _ -> pushNextMatch(true));
        builtins.put("own.gmatch", _ -> pushNextMatch(false));
    }

    /**
     * Reads the subject, and returns the address at which the search begins. Lua's start index is 1-based, and a
     * negative one counts from the end.
     */
    private long loadSubjectAndGetStart() {
        subject = frame.bytes(1);
        int length = frame.length();
        subjectEnd = subject + length;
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
        return matchEnd == FAILED
                ? frame.pushNil()
                : pushRange(matchEnd) + pushCaptures(matchEnd, /* defaultToWholeMatch= */ false);
    }

    /** Pushes the range of the next match, and its captures or the whole match. Used by gsub and gmatch. */
    private int pushNextMatch(boolean allowAnchor) {
        long matchEnd = search(allowAnchor);
        return matchEnd == FAILED ? 0 : pushRange(matchEnd) + pushCaptures(matchEnd, /* defaultToWholeMatch= */ true);
    }

    private long searchPlain(long text, int length) {
        captureCount = 0;
        for (matchStart = loadSubjectAndGetStart(); matchStart + length <= subjectEnd; matchStart++) {
            frame.checkNotStopped();
            if (RawMemory.contentEquals(matchStart, text, length)) {
                return matchStart + length;
            }
        }
        return FAILED;
    }

    private long search(boolean allowAnchor) {
        matchStart = loadSubjectAndGetStart();
        long pattern = frame.bytes(2);
        boolean isAnchored = allowAnchor && byteAt(pattern) == '^';
        for (; ; matchStart++) {
            captureCount = 0;
            long matchEnd = match(matchStart, isAnchored ? pattern + 1 : pattern, 0);
            if (matchEnd != FAILED || isAnchored || matchStart == subjectEnd) {
                return matchEnd;
            }
        }
    }

    /**
     * Pushes the 1-based, inclusive start and end of the match. Like all push methods, it returns the number of values
     * pushed.
     */
    private int pushRange(long matchEnd) {
        return frame.push((double) (matchStart - subject + 1)) + frame.push((double) (matchEnd - subject));
    }

    private int pushCaptures(long matchEnd, boolean defaultToWholeMatch) {
        if (captureCount == 0) {
            return defaultToWholeMatch ? frame.push(matchStart, (int) (matchEnd - matchStart)) : 0;
        }
        frame.reserve(captureCount, "too many captures");
        for (int i = 0; i < captureCount; i++) {
            // Check the limits for each capture: it can be as large as the subject, and allocations by builtins are
            // never refused.
            frame.checkNotStopped();
            if (captureLengths[i] == CAPTURE_UNFINISHED) {
                throw new LuaError("unfinished capture");
            }
            var _ = captureLengths[i] == CAPTURE_POSITION
                    ? frame.push((double) (captureStarts[i] - subject + 1))
                    : frame.push(captureStarts[i], captureLengths[i]);
        }
        return captureCount;
    }

    private static int byteAt(long address) {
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
            int first = byteAt(item);
            int second = first == 0 ? 0 : byteAt(item + 1);
            if (first == 0) {
                return at;
            } else if (first == '(' || first == ')') {
                return first == '(' ? startCapture(at, item + 1, depth) : endCapture(at, item + 1, depth);
            } else if (first == '$' && second == 0) {
                return at == subjectEnd ? at : FAILED;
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
                long classEnd = endOfClass(item);
                int quantifier = byteAt(classEnd);
                if (quantifier == '?' || quantifier == '*' || quantifier == '+' || quantifier == '-') {
                    return quantifier == '-'
                            ? matchLazy(at, item, classEnd, depth)
                            : matchGreedy(at, item, classEnd, depth);
                }
                at = matchesOneCharacter(at, item, classEnd) ? at + 1 : FAILED;
                item = classEnd;
            }
        }
        return FAILED;
    }

    /**
     * Matches an item with {@code ?}, {@code *} or {@code +}, longest repetition first. {@code quantifier} is the
     * address of that character.
     */
    private long matchGreedy(long from, long item, long quantifier, int depth) {
        long maxEnd = byteAt(quantifier) == '?' ? from + 1 : subjectEnd;
        long at = from;
        while (at < maxEnd && matchesOneCharacter(at, item, quantifier)) {
            at++;
        }
        long matchEnd = FAILED;
        for (long minEnd = byteAt(quantifier) == '+' ? from + 1 : from; at >= minEnd && matchEnd == FAILED; at--) {
            matchEnd = match(at, quantifier + 1, depth + 1);
        }
        return matchEnd;
    }

    private long matchLazy(long from, long item, long quantifier, int depth) {
        for (long at = from; ; at++) {
            long matchEnd = match(at, quantifier + 1, depth + 1);
            if (matchEnd != FAILED || !matchesOneCharacter(at, item, quantifier)) {
                return matchEnd;
            }
        }
    }

    private long startCapture(long at, long rest, int depth) {
        if (captureCount == CAPTURES_MAX) {
            throw new LuaError("too many captures");
        }
        boolean isPosition = byteAt(rest) == ')';
        captureStarts[captureCount] = at;
        captureLengths[captureCount++] = isPosition ? CAPTURE_POSITION : CAPTURE_UNFINISHED;
        long matchEnd = match(at, isPosition ? rest + 1 : rest, depth + 1);
        // Undo the capture when backtracking.
        captureCount -= matchEnd == FAILED ? 1 : 0;
        return matchEnd;
    }

    private long endCapture(long at, long rest, int depth) {
        int openCaptureIndex = captureCount - 1;
        while (openCaptureIndex >= 0 && captureLengths[openCaptureIndex] != CAPTURE_UNFINISHED) {
            openCaptureIndex--;
        }
        if (openCaptureIndex < 0) {
            throw new LuaError("invalid pattern capture");
        }
        captureLengths[openCaptureIndex] = (int) (at - captureStarts[openCaptureIndex]);
        long matchEnd = match(at, rest, depth + 1);
        captureLengths[openCaptureIndex] = matchEnd == FAILED ? CAPTURE_UNFINISHED : captureLengths[openCaptureIndex];
        return matchEnd;
    }

    private long matchBackReference(long at, int index) {
        if (index < 0 || index >= captureCount || captureLengths[index] == CAPTURE_UNFINISHED) {
            throw new LuaError("invalid capture index");
        }
        int length = captureLengths[index];
        return length >= 0 && length <= subjectEnd - at && RawMemory.contentEquals(captureStarts[index], at, length)
                ? at + length
                : FAILED;
    }

    /** Matches {@code %bxy}: text from x to its balancing y. {@code pair} points at x. */
    private long matchBalanced(long from, long pair) {
        if (byteAt(pair) == 0 || byteAt(pair + 1) == 0) {
            throw new LuaError("unbalanced pattern");
        }
        int nesting = byteAt(from) == byteAt(pair) ? 1 : 0;
        for (long at = from + 1; nesting > 0 && at < subjectEnd; at++) {
            nesting += byteAt(at) == byteAt(pair + 1) ? -1 : byteAt(at) == byteAt(pair) ? 1 : 0;
            if (nesting == 0) {
                return at + 1;
            }
        }
        return FAILED;
    }

    @SuppressWarnings("OrphanedFormatString") // The %f in the message is Lua syntax, not a format specifier.
    private long matchFrontier(long at, long set) {
        if (byteAt(set) != '[') {
            throw new LuaError("missing '[' after '%f' in pattern");
        }
        long last = endOfClass(set) - 1;
        // A frontier matches where the previous character is outside the set and the current one is inside.
        return !isInSet(at == subject ? 0 : byteAt(at - 1), set, last) && isInSet(byteAt(at), set, last) ? at : FAILED;
    }

    /** Returns the address after one character class: a literal, an escape or a set in brackets. */
    private static long endOfClass(long item) {
        if (byteAt(item) == '%' && byteAt(item + 1) == 0) {
            throw new LuaError("malformed pattern (ends with '%')");
        }
        if (byteAt(item) != '[') {
            return item + (byteAt(item) == '%' ? 2 : 1);
        }
        long at = item + (byteAt(item + 1) == '^' ? 2 : 1);
        do {
            if (byteAt(at) == 0) {
                throw new LuaError("malformed pattern (missing ']')");
            }
            at += byteAt(at) == '%' && byteAt(at + 1) != 0 ? 2 : 1;
        } while (byteAt(at) != ']');
        return at + 1;
    }

    private boolean matchesOneCharacter(long at, long item, long classEnd) {
        return at < subjectEnd
                && switch (byteAt(item)) {
                    case '.' -> true;
                    case '%' -> isInClass(byteAt(at), byteAt(item + 1));
                    case '[' -> isInSet(byteAt(at), item, classEnd - 1);
                    default -> byteAt(item) == byteAt(at);
                };
    }

    /** Whether a character is in the set whose brackets are at {@code set} and {@code last}. */
    private boolean isInSet(int character, long set, long last) {
        frame.checkNotStopped();
        boolean isNegated = byteAt(set + 1) == '^';
        boolean isMember = false;
        for (long at = set + (isNegated ? 2 : 1); at < last && !isMember; at++) {
            if (byteAt(at) == '%') {
                isMember = isInClass(character, byteAt(++at));
            } else if (byteAt(at + 1) == '-' && at + 2 < last) {
                isMember = byteAt(at) <= character && character <= byteAt(at + 2);
                at += 2;
            } else {
                isMember = byteAt(at) == character;
            }
        }
        return isMember != isNegated;
    }

    /**
     * Whether a character matches {@code %name}. An upper-case class name negates the class, and any other character
     * matches itself.
     */
    private static boolean isInClass(int character, int name) {
        boolean isNegated = name >= 'A' && name <= 'Z';
        int classLetter = isNegated ? name + ('a' - 'A') : name;
        if ("acdlpsuwxz".indexOf(classLetter) < 0) {
            return name == character;
        }
        boolean isMember = character < 0x80
                && switch (classLetter) {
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
        return isMember != isNegated;
    }
}
