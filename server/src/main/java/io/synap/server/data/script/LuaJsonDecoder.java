package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespText;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Executes one call of {@code cjson.decode}: a recursive descent parser that builds the value on the Lua stack.
 * Positions are native addresses in the input string, whose terminating zero byte marks the end. Token names and error
 * messages are those of lua-cjson.
 */
final class LuaJsonDecoder {
    /** A backslash, the letter u and four hexadecimal digits. */
    private static final int UNICODE_ESCAPE_LENGTH = 6;

    private enum Token {
        T_OBJ_BEGIN,
        T_OBJ_END,
        T_ARR_BEGIN,
        T_ARR_END,
        T_COLON,
        T_COMMA,
        T_STRING,
        T_NUMBER,
        T_BOOLEAN,
        T_NULL,
        T_END,
        T_ERROR
    }

    /** The characters of the first six {@link Token} constants, in the same order. */
    private static final String PUNCTUATION = "{}[]:,";

    private static final List<Token> TOKENS = List.of(Token.values());
    private static final Pattern NUMBER = Pattern.compile(
            "(?i)[-+]?(?:inf(?:inity)?|nan|0x\\p{XDigit}++|(?:\\d++\\.?\\d*+|\\.\\d++)(?:e[-+]?\\d++)?)");

    /** Matches the start of a number that JSON forbids: a plus sign, a leading zero, hexadecimal, infinity or NaN. */
    private static final Pattern NON_JSON_NUMBER = Pattern.compile("(?i)\\+|-?(?:0[\\dx]|[in])");

    private static final int NUMBER_BYTES_MAX = 1024;

    private final LuaStackFrame frame;
    private final LuaJsonLibrary jsonLibrary;
    private final long start;
    private long position;
    private long tokenStart;
    private String errorMessage = "";

    LuaJsonDecoder(LuaStackFrame frame, LuaJsonLibrary jsonLibrary) {
        this.frame = frame;
        this.jsonLibrary = jsonLibrary;
        start = frame.bytes(1);
        position = start;
    }

    /** Pushes the decoded value, and returns the number of Lua results. */
    int decode() {
        // length() is that of the input string. UTF-16 and UTF-32 JSON have a zero among the first two bytes.
        if (frame.length() >= 2 && (RawMemory.getByte(start) == 0 || RawMemory.getByte(start + 1) == 0)) {
            throw new LuaError("JSON parser does not support UTF-16 or UTF-32");
        }
        parseValue(nextToken(), 1);
        expect(nextToken(), Token.T_END, "the end");
        return 1;
    }

    private void expect(Token actual, Token expected, String description) {
        if (actual != expected) {
            throw new LuaError("Expected " + description + " but found "
                    + (actual == Token.T_ERROR ? errorMessage : actual) + " at character " + (tokenStart - start + 1));
        }
    }

    private void parseValue(Token first, int depth) {
        switch (first) {
            case T_STRING, T_NUMBER, T_BOOLEAN, T_NULL -> {}
            case T_OBJ_BEGIN, T_ARR_BEGIN -> parseTable(first == Token.T_OBJ_BEGIN, depth);
            // Always throws, because this token cannot start a value.
            default -> expect(first, Token.T_NULL, "value");
        }
    }

    private void parseTable(boolean isObject, int depth) {
        if (depth > Math.min(LuaStackFrame.DEPTH_MAX, jsonLibrary.get(LuaJsonLibrary.Option.DECODE_MAX_DEPTH))) {
            throw new LuaError(
                    "Found too many nested data structures (" + depth + ") at character " + (position - start));
        }
        frame.reserve(4, "table");
        LuaCApi.pushTable(frame.state, 0, 0);
        Token end = isObject ? Token.T_OBJ_END : Token.T_ARR_END;
        Token token = nextToken();
        // The condition only detects an empty table. After a comma another element must follow.
        for (int i = 1; i > 1 || token != end; i++) {
            if (isObject) {
                expect(token, Token.T_STRING, "object key string");
                expect(nextToken(), Token.T_COLON, "colon");
                parseValue(nextToken(), depth + 1);
                frame.setField();
            } else {
                parseValue(token, depth + 1);
                LuaCApi.rawSetAt(frame.state, -2, i);
            }
            token = nextToken();
            if (token == end) {
                return;
            }
            expect(token, Token.T_COMMA, isObject ? "comma or object end" : "comma or array end");
            token = nextToken();
        }
    }

    /** Reads a token, and pushes its value if it has one. */
    private Token nextToken() {
        frame.checkNotStopped();
        int first = RawMemory.getByte(position);
        while (first == ' ' || first == '\t' || first == '\n' || first == '\r') {
            first = RawMemory.getByte(++position);
        }
        tokenStart = position;
        if (first == '"') {
            return parseString();
        } else if (first == 0) {
            return Token.T_END;
        } else if (PUNCTUATION.indexOf(first) >= 0) {
            position++;
            return TOKENS.get(PUNCTUATION.indexOf(first));
        } else if (tryConsume("true") || tryConsume("false")) {
            frame.push(first == 't');
            return Token.T_BOOLEAN;
        } else if (tryConsume("null")) {
            // cjson.null is a light userdata with a null pointer.
            LuaCApi.pushPointer(frame.state, 0);
            return Token.T_NULL;
        }
        return first == '.' ? error("invalid token") : parseNumber(first == '-' || isDigit(first));
    }

    private boolean tryConsume(String word) {
        for (int i = 0; i < word.length(); i++) {
            if (RawMemory.getByte(position + i) != word.charAt(i)) {
                return false;
            }
        }
        position += word.length();
        return true;
    }

    private Token error(String message) {
        errorMessage = message;
        tokenStart = position;
        return Token.T_ERROR;
    }

    private static boolean isDigit(int octet) {
        return octet >= '0' && octet <= '9';
    }

    private Token parseNumber(boolean startsLikeNumber) {
        int length = 0;
        while (length < NUMBER_BYTES_MAX
                && RawMemory.getByte(position + length) > ' '
                && ",]}".indexOf(RawMemory.getByte(position + length)) < 0) {
            length++;
        }
        if (RespText.isLong(position, length)) {
            frame.push((double) RespText.toLong(position, length));
            position += length;
            return Token.T_NUMBER;
        }
        String text = LuaStackFrame.text(position, length).toLowerCase(Locale.ROOT);
        Matcher number = NUMBER.matcher(text);
        if (!number.lookingAt()
                || (jsonLibrary.get(LuaJsonLibrary.Option.DECODE_INVALID_NUMBERS) == 0
                        && NON_JSON_NUMBER.matcher(text).lookingAt())) {
            return error(startsLikeNumber ? "invalid number" : "invalid token");
        }
        String literal = number.group();
        position += literal.length();
        // Only inf, infinity and nan contain an n.
        if (literal.contains("n")) {
            frame.push(
                    literal.endsWith("nan")
                            ? Double.NaN
                            : literal.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY);
        } else {
            // Java parses a hexadecimal number only if it has a binary exponent.
            frame.push(Double.parseDouble(literal.contains("x") ? literal + "p0" : literal));
        }
        return Token.T_NUMBER;
    }

    private Token parseString() {
        ScriptOutputBuffer out = frame.out.clear();
        for (position++; RawMemory.getByte(position) != '"'; ) {
            int octet = RawMemory.getByte(position);
            if (octet == 0) {
                return error("unexpected end of string");
            } else if (octet != '\\') {
                out.put(octet);
                position++;
            } else if (RawMemory.getByte(position + 1) == 'u') {
                if (!parseUnicodeEscape(out)) {
                    return error("invalid unicode escape code");
                }
            } else {
                int escape = LuaJsonEncoder.ESCAPES.indexOf(RawMemory.getByte(position + 1));
                if (escape < 0) {
                    return error("invalid escape code");
                }
                out.put(LuaJsonEncoder.ESCAPED.charAt(escape));
                position += 2;
            }
        }
        position++;
        frame.push(out);
        return Token.T_STRING;
    }

    private boolean parseUnicodeEscape(ScriptOutputBuffer out) {
        int code = escapedCodeUnit(position);
        if (code < 0 || Character.isLowSurrogate((char) code)) {
            return false;
        }
        if (Character.isHighSurrogate((char) code)) {
            int low = escapedCodeUnit(position + UNICODE_ESCAPE_LENGTH);
            if (!Character.isLowSurrogate((char) low)) {
                return false;
            }
            code = Character.toCodePoint((char) code, (char) low);
        }
        position += 6L * Character.charCount(code);
        out.put(Character.toString(code).getBytes(StandardCharsets.UTF_8));
        return true;
    }

    /** Returns the value of a Unicode escape with four hexadecimal digits; -1 if it is malformed. */
    private static int escapedCodeUnit(long address) {
        String text = LuaStackFrame.text(address, UNICODE_ESCAPE_LENGTH);
        boolean isValid = text.length() == UNICODE_ESCAPE_LENGTH
                && text.startsWith("\\u")
                && text.chars().skip(2).allMatch(HexFormat::isHexDigit);
        return isValid ? HexFormat.fromHexDigits(text, 2, UNICODE_ESCAPE_LENGTH) : -1;
    }
}
