package io.synap.protocol.resp;

import io.synap.protocol.memory.RawMemory;

/**
 * Splits a line into arguments as Redis does: separated by white space, in double quotes with escapes
 * ({@code \xFF \n \r \t \b \a}), or in single quotes with {@code \'} alone. Unescaping happens in place, because an
 * argument is never longer than its quoted form. Stateless.
 */
final class InlineCommandSplitter {
    private InlineCommandSplitter() {}

    /** Splits the line; false if a quote is not closed or a closing quote is not followed by white space. */
    static boolean split(long start, long end, RespArguments arguments) {
        long position = start;
        while (true) {
            while (position < end && isSpace(RawMemory.getByte(position))) {
                position++;
            }
            if (position == end) {
                return true;
            }
            position = parseArgument(start, position, end, arguments);
            if (position < 0) {
                return false;
            }
        }
    }

    /** Adds the argument at {@code from}, and returns the address after it, or -1 if its quoting is invalid. */
    private static long parseArgument(long start, long from, long end, RespArguments arguments) {
        long position = from;
        long target = from;
        while (position < end && !isSpace(RawMemory.getByte(position)) && RawMemory.getByte(position) != 0) {
            byte character = RawMemory.getByte(position);
            if (character == '"' || character == '\'') {
                long close = character == '"'
                        ? findClosingDoubleQuote(position + 1, end)
                        : findClosingSingleQuote(position + 1, end);
                if (close < 0 || (close + 1 < end && !isSpace(RawMemory.getByte(close + 1)))) {
                    return -1;
                }
                target = character == '"'
                        ? unescapeDoubleQuoted(position + 1, close, target)
                        : unescapeSingleQuoted(position + 1, close, target);
                position = close + 1;
                break;
            }
            RawMemory.putByte(target, character);
            target++;
            position++;
        }
        if (position < end && RawMemory.getByte(position) == 0) {
            // Redis treats the line as a C string, so it ends here.
            position = end;
        }
        arguments.add(from - start, (int) (target - from));
        return position;
    }

    private static long findClosingDoubleQuote(long from, long end) {
        for (long position = from; position < end; position++) {
            byte character = RawMemory.getByte(position);
            if (character == '\\' && position + 1 < end) {
                position++;
            } else if (character == '"') {
                return position;
            }
        }
        return -1;
    }

    private static long findClosingSingleQuote(long from, long end) {
        for (long position = from; position < end; position++) {
            byte character = RawMemory.getByte(position);
            if (character == '\\' && position + 1 < end && RawMemory.getByte(position + 1) == '\'') {
                position++;
            } else if (character == '\'') {
                return position;
            }
        }
        return -1;
    }

    private static long unescapeDoubleQuoted(long from, long to, long into) {
        long target = into;
        long position = from;
        while (position < to) {
            byte character = RawMemory.getByte(position++);
            if (character == '\\' && position < to) {
                character = RawMemory.getByte(position++);
                if (character == 'x'
                        && position + 1 < to
                        && hexDigitAt(position) >= 0
                        && hexDigitAt(position + 1) >= 0) {
                    character = (byte) (hexDigitAt(position) << 4 | hexDigitAt(position + 1));
                    position += 2;
                } else {
                    character = decodeEscape(character);
                }
            }
            RawMemory.putByte(target++, character);
        }
        return target;
    }

    private static long unescapeSingleQuoted(long from, long to, long into) {
        long target = into;
        long position = from;
        while (position < to) {
            byte character = RawMemory.getByte(position++);
            if (character == '\\' && position < to && RawMemory.getByte(position) == '\'') {
                character = RawMemory.getByte(position++);
            }
            RawMemory.putByte(target++, character);
        }
        return target;
    }

    private static byte decodeEscape(byte character) {
        return switch (character) {
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'b' -> '\b';
            case 'a' -> 7;
            default -> character;
        };
    }

    private static int hexDigitAt(long position) {
        return Character.digit(RawMemory.getByte(position), 16);
    }

    static boolean isSpace(byte character) {
        return character == ' ' || (character >= '\t' && character <= '\r');
    }
}
