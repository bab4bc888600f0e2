package io.synap.logs.query.logql;

import java.util.HexFormat;
import java.util.Map;

/**
 * The {@code logfmt} stage, which extracts a line's key=value pairs as labels.
 *
 * @param isStrict whether a malformed pair is an error that ends the parsing; otherwise it is skipped
 * @param keepsEmpty whether a key without a value becomes a label
 * @param keysByLabel the key to extract for each label; empty to extract all keys
 */
record LogfmtStage(boolean isStrict, boolean keepsEmpty, Map<String, String> keysByLabel) {
    private static final String ESCAPE_LETTERS = "\"\\/'bfnrt";
    private static final String ESCAPED_CHARS = "\"\\/'\b\f\n\r\t";

    /** The key that an expression names. Loki needs quotes around a key such as "a.b"; here they are optional. */
    static String key(String expression) {
        String key = expression.strip();
        return key.startsWith("\"") && GoStringLiterals.findEnd(key, 0) == key.length()
                ? GoStringLiterals.unquote(key)
                : key;
    }

    void extract(LogQlPipelineLine entry) {
        keysByLabel.keySet().forEach(name -> entry.set(entry.extractedName(name), ""));
        String text = entry.text();
        int next = 0;
        while (next < text.length()) {
            int end = text.charAt(next) <= ' ' ? next + 1 : parsePair(entry, next);
            if (end < 0 && isStrict) {
                entry.fail("LogfmtParserErr", "logfmt syntax error in the pair at pos " + (next + 1));
                return;
            }
            next = Math.abs(end);
        }
    }

    /** Returns the end of the pair, negated if the pair is malformed. */
    private int parsePair(LogQlPipelineLine entry, int start) {
        String text = entry.text();
        int keyEnd = wordEnd(text, start);
        int end = keyEnd;
        String value = "";
        if (keyEnd > start && text.startsWith("=\"", keyEnd)) {
            StringBuilder unquoted = new StringBuilder();
            end = unquote(text, keyEnd + 2, unquoted);
            if (end > 0) {
                add(entry, text.substring(start, keyEnd), unquoted.toString());
            }
            return end;
        }
        if (keyEnd > start && text.startsWith("=", keyEnd)) {
            end = wordEnd(text, keyEnd + 1);
            value = text.substring(keyEnd + 1, end);
        }
        if (end < text.length() && text.charAt(end) > ' ') {
            while (end < text.length() && text.charAt(end) > ' ') {
                end++;
            }
            return -end;
        }
        add(entry, text.substring(start, keyEnd), value);
        return end;
    }

    private void add(LogQlPipelineLine entry, String key, String value) {
        String name = LabelSets.toLabelName(key);
        if (keysByLabel.isEmpty() && (keepsEmpty || !value.isEmpty())) {
            entry.extract(name, value);
        }
        keysByLabel.forEach((label, source) -> {
            if (source.equals(key) || source.equals(name)) {
                entry.set(entry.extractedName(label), value);
            }
        });
    }

    private static int wordEnd(String text, int start) {
        int end = start;
        while (end < text.length() && text.charAt(end) > ' ' && text.charAt(end) != '=' && text.charAt(end) != '"') {
            end++;
        }
        return end;
    }

    /** Returns the index after the closing quote, negated if the value is malformed. */
    private static int unquote(String text, int start, StringBuilder value) {
        boolean isValid = true;
        int next = start;
        while (next < text.length()) {
            char character = text.charAt(next++);
            if (character == '"') {
                return isValid ? next : -next;
            }
            if (character != '\\' || next == text.length()) {
                value.append(character);
                continue;
            }
            char letter = text.charAt(next++);
            if (ESCAPE_LETTERS.indexOf(letter) >= 0) {
                value.append(ESCAPED_CHARS.charAt(ESCAPE_LETTERS.indexOf(letter)));
            } else if (letter == 'u'
                    && next + 4 <= text.length()
                    && text.substring(next, next + 4).chars().allMatch(HexFormat::isHexDigit)) {
                value.append((char) HexFormat.fromHexDigits(text, next, next + 4));
                next += 4;
            } else {
                isValid = false;
            }
        }
        return -next;
    }
}
