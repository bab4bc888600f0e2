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
    private int position;

    LogQlLexer(String text) {
        this.text = text;
    }

    static boolean isDigit(int character) {
        return character >= '0' && character <= '9';
    }

    Token next() {
        skipWhitespaceAndComments();
        int start = position;
        if (start == text.length()) {
            return new Token(Kind.END, "", start);
        }
        char first = text.charAt(start);
        if (first == '"' || first == '`') {
            return readString(start);
        }
        if (first == '[') {
            position = text.indexOf(']', start) + 1;
            if (position == 0) {
                throw error(start, "missing closing ']' in duration");
            }
            return new Token(Kind.RANGE, text.substring(start + 1, position - 1).strip(), start);
        }
        if (isDigit(first) || (first == '.' && isDigit(charAt(start + 1)))) {
            return readNumber(start);
        }
        if (first == '_' || Character.isLetter(first)) {
            skipWhile(character -> character == '_' || Character.isLetterOrDigit(character));
            return new Token(Kind.IDENTIFIER, text.substring(start, position), start);
        }
        String symbol = SYMBOLS.stream()
                .filter(candidate -> text.startsWith(candidate, start))
                .findFirst()
                .orElseGet(() -> Character.toString(text.codePointAt(start)));
        position += symbol.length();
        return new Token(Kind.SYMBOL, symbol, start);
    }

    SynapException error(int index, String message) {
        int lineStart = text.lastIndexOf('\n', index - 1) + 1;
        long line =
                text.chars().limit(index).filter(character -> character == '\n').count() + 1;
        return LogQlQuery.invalidQuery("parse error at line " + line + ", col "
                + (text.codePointCount(lineStart, index) + 1) + ": " + message);
    }

    private Token readString(int start) {
        position = GoStringLiterals.findEnd(text, start);
        if (position < 0) {
            throw error(start, "literal not terminated");
        }
        try {
            return new Token(Kind.STRING, GoStringLiterals.unquote(text.substring(start, position)), start);
        } catch (IllegalArgumentException e) {
            throw error(start, String.valueOf(e.getMessage()));
        }
    }

    private Token readNumber(int start) {
        skipWhile(character -> isDigit(character) || character == '.');
        int exponent = position + (charAt(position + 1) == '+' || charAt(position + 1) == '-' ? 2 : 1);
        if ((charAt(position) == 'e' || charAt(position) == 'E') && isDigit(charAt(exponent))) {
            position = exponent;
            skipWhile(LogQlLexer::isDigit);
        }
        int digitsEnd = position;
        skipWhile(character -> Character.isLetterOrDigit(character) || character == '.');
        return new Token(position == digitsEnd ? Kind.NUMBER : Kind.QUANTITY, text.substring(start, position), start);
    }

    private void skipWhitespaceAndComments() {
        while (true) {
            skipWhile(Character::isWhitespace);
            if (charAt(position) == '#' || text.startsWith("//", position)) {
                skipWhile(character -> character != '\n');
            } else if (text.startsWith("/*", position)) {
                int end = text.indexOf("*/", position + 2);
                if (end < 0) {
                    throw error(position, "comment not terminated");
                }
                position = end + 2;
            } else {
                return;
            }
        }
    }

    private void skipWhile(IntPredicate test) {
        while (position < text.length() && test.test(text.charAt(position))) {
            position++;
        }
    }

    private char charAt(int index) {
        return index < text.length() ? text.charAt(index) : 0;
    }
}
