package io.synap.logs.query.logql;

import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.function.IntPredicate;

/** Tokenizes a query lazily, so that the first syntax error is the one reported. */
final class LogQlLexer {
    /** A QUANTITY is a number with a unit; a RANGE is a text in square brackets. */
    enum Kind {
        IDENTIFIER,
        STRING,
        NUMBER,
        QUANTITY,
        RANGE,
        SYMBOL,
        END
    }

    /** The text of a STRING is its value, and that of a RANGE lacks the brackets. */
    record Token(Kind kind, String text, int start) {}

    private static final List<String> SYMBOLS =
            List.of("--strict", "--keep-empty", "|=", "|~", "|>", "!=", "!~", "!>", "=~", "==", ">=", "<=");

    private final String text;
    private int next;

    LogQlLexer(String text) {
        this.text = text;
    }

    static boolean isDigit(int character) {
        return character >= '0' && character <= '9';
    }

    Token next() {
        skipBlanks();
        int start = next;
        if (start == text.length()) {
            return new Token(Kind.END, "", start);
        }
        char first = text.charAt(start);
        if (first == '"' || first == '`') {
            return string(start);
        }
        if (first == '[') {
            next = text.indexOf(']', start) + 1;
            if (next == 0) {
                throw error(start, "missing closing ']' in duration");
            }
            return new Token(Kind.RANGE, text.substring(start + 1, next - 1).strip(), start);
        }
        if (isDigit(first) || (first == '.' && isDigit(at(start + 1)))) {
            return number(start);
        }
        if (first == '_' || Character.isLetter(first)) {
            skip(each -> each == '_' || Character.isLetterOrDigit(each));
            return new Token(Kind.IDENTIFIER, text.substring(start, next), start);
        }
        String symbol = SYMBOLS.stream()
                .filter(each -> text.startsWith(each, start))
                .findFirst()
                .orElseGet(() -> Character.toString(text.codePointAt(start)));
        next += symbol.length();
        return new Token(Kind.SYMBOL, symbol, start);
    }

    SynapException error(int index, String message) {
        int lineStart = text.lastIndexOf('\n', index - 1) + 1;
        long line = text.chars().limit(index).filter(each -> each == '\n').count() + 1;
        return LogQlQuery.refusal("parse error at line " + line + ", col " + (text.codePointCount(lineStart, index) + 1)
                + ": " + message);
    }

    private Token string(int start) {
        next = GoStringLiterals.end(text, start);
        if (next < 0) {
            throw error(start, "literal not terminated");
        }
        try {
            return new Token(Kind.STRING, GoStringLiterals.read(text.substring(start, next)), start);
        } catch (IllegalArgumentException invalid) {
            throw error(start, String.valueOf(invalid.getMessage()));
        }
    }

    private Token number(int start) {
        skip(each -> isDigit(each) || each == '.');
        int exponent = next + (at(next + 1) == '+' || at(next + 1) == '-' ? 2 : 1);
        if ((at(next) == 'e' || at(next) == 'E') && isDigit(at(exponent))) {
            next = exponent;
            skip(LogQlLexer::isDigit);
        }
        int digitsEnd = next;
        skip(each -> Character.isLetterOrDigit(each) || each == '.');
        return new Token(next == digitsEnd ? Kind.NUMBER : Kind.QUANTITY, text.substring(start, next), start);
    }

    private void skipBlanks() {
        while (true) {
            skip(Character::isWhitespace);
            if (at(next) == '#' || text.startsWith("//", next)) {
                skip(each -> each != '\n');
            } else if (text.startsWith("/*", next)) {
                int end = text.indexOf("*/", next + 2);
                if (end < 0) {
                    throw error(next, "comment not terminated");
                }
                next = end + 2;
            } else {
                return;
            }
        }
    }

    private void skip(IntPredicate test) {
        while (next < text.length() && test.test(text.charAt(next))) {
            next++;
        }
    }

    private char at(int index) {
        return index < text.length() ? text.charAt(index) : 0;
    }
}
