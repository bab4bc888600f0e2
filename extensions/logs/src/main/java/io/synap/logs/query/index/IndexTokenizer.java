package io.synap.logs.query.index;

import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.query.records.ExceptionAttributes;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.BytesRefBuilder;

/**
 * Tokenizes text for both indexing and queries. A word is a case-folded run of letters and digits; in scripts without
 * spaces, each character is a word. An address, path or id is therefore a phrase. Confined to one thread.
 */
final class IndexTokenizer {
    /** Longer words are indexed by their prefix. */
    static final int CHARS_MAX = 64;

    /** Matches ANSI colour codes and JSON escapes, which would otherwise become part of the next word. */
    private static final Pattern ESCAPE =
            Pattern.compile("((?:\\e|\\\\u001[bB])\\[[0-9;]{0,32}m)|\\\\u(\\p{XDigit}{4})|\\\\[nrt\\\\]");

    private static final int FIRST_UNSPACED_CODE_POINT = 0xe00;
    private static final Set<Character.UnicodeScript> UNSPACED_SCRIPTS = Set.of(
            Character.UnicodeScript.HAN,
            Character.UnicodeScript.HIRAGANA,
            Character.UnicodeScript.KATAKANA,
            Character.UnicodeScript.HANGUL,
            Character.UnicodeScript.THAI,
            Character.UnicodeScript.LAO,
            Character.UnicodeScript.KHMER,
            Character.UnicodeScript.MYANMAR,
            // The mark for a long vowel in Katakana.
            Character.UnicodeScript.COMMON);

    private String text = "";
    private int start;
    private int end;

    /** Returns an entry's searchable texts: its lines, and exceptions in its attributes. */
    static List<String> textsOf(ParsedLogEntry entry) {
        List<String> exceptions = ExceptionAttributes.textsOf(entry);
        return exceptions.isEmpty()
                ? linesOf(entry)
                : Stream.concat(linesOf(entry).stream(), exceptions.stream()).toList();
    }

    /** Returns the body, the unescaped body if it differs, and the message if neither contains it. */
    static List<String> linesOf(ParsedLogEntry entry) {
        String body = entry.body();
        String unescapedBody = body.indexOf('\\') < 0 && body.indexOf('\u001b') < 0
                ? body
                : ESCAPE.matcher(body).replaceAll(IndexTokenizer::unescaped);
        List<String> texts = unescapedBody.length() == body.length() ? List.of(body) : List.of(body, unescapedBody);
        return body.endsWith(entry.message()) || unescapedBody.contains(entry.message())
                ? texts
                : Stream.concat(texts.stream(), Stream.of(entry.message())).toList();
    }

    /**
     * Returns the replacement for an escape: nothing for a colour code, the character for a Unicode escape, and a space
     * for a line break or tab. An escaped backslash stays.
     */
    private static String unescaped(MatchResult escape) {
        if (escape.group(1) != null) {
            return "";
        }
        return Matcher.quoteReplacement(
                escape.group(2) != null
                        ? String.valueOf((char) HexFormat.fromHexDigits(escape.group(2)))
                        : escape.group().endsWith("\\") ? escape.group() : " ");
    }

    static List<String> of(String text) {
        List<String> all = new ArrayList<>();
        IndexTokenizer indexTokenizer = new IndexTokenizer();
        indexTokenizer.start(text);
        while (indexTokenizer.next()) {
            all.add(indexTokenizer.folded(Integer.MAX_VALUE));
        }
        return all;
    }

    /** Whether the code point can be part of a multi-character word. */
    static boolean isWordPart(int codePoint) {
        return codePoint < 0x80
                ? (codePoint >= '0' && codePoint <= '9') || ((codePoint | 0x20) >= 'a' && (codePoint | 0x20) <= 'z')
                : isText(codePoint) && !isSingleCharacterWord(codePoint);
    }

    private static boolean isText(int codePoint) {
        int type = Character.getType(codePoint);
        return Character.isLetterOrDigit(codePoint)
                || type == Character.NON_SPACING_MARK
                || type == Character.COMBINING_SPACING_MARK;
    }

    private static boolean isSingleCharacterWord(int codePoint) {
        return codePoint >= FIRST_UNSPACED_CODE_POINT
                && ((isText(codePoint) && UNSPACED_SCRIPTS.contains(Character.UnicodeScript.of(codePoint)))
                        || Character.isEmojiPresentation(codePoint));
    }

    void start(String newText) {
        text = newText;
        end = 0;
    }

    /** Goes to the next word; false if there is none. */
    boolean next() {
        while (end < text.length()) {
            start = end;
            int codePoint = text.codePointAt(end);
            end += Character.charCount(codePoint);
            if (isWordPart(codePoint)) {
                while (end < text.length() && isWordPart(text.codePointAt(end))) {
                    end += Character.isHighSurrogate(text.charAt(end)) ? 2 : 1;
                }
                return true;
            }
            if (isSingleCharacterWord(codePoint)) {
                return true;
            }
        }
        return false;
    }

    boolean isTruncated() {
        return end - start > CHARS_MAX;
    }

    /** Writes the current word as an index term. */
    void copyTo(BytesRefBuilder term) {
        int length = Math.min(end - start, CHARS_MAX);
        term.grow(length);
        byte[] bytes = term.bytes();
        for (int i = 0; i < length; i++) {
            char each = text.charAt(start + i);
            if (each >= 0x80) {
                term.copyChars(folded(CHARS_MAX));
                return;
            }
            // The 0x20 bit lower-cases letters and is already set in digits.
            bytes[i] = (byte) (each | 0x20);
        }
        term.setLength(length);
    }

    private String folded(int charsMax) {
        StringBuilder word = new StringBuilder();
        for (int at = start; at < end && at - start < charsMax; ) {
            int codePoint = text.codePointAt(at);
            at += Character.charCount(codePoint);
            word.appendCodePoint(Character.toLowerCase(Character.toUpperCase(codePoint)));
        }
        return word.toString();
    }

    /** Converts a word from {@link #of} to its index term. */
    static BytesRef term(String word) {
        IndexTokenizer indexTokenizer = new IndexTokenizer();
        indexTokenizer.start(word);
        indexTokenizer.end = word.length();
        return new BytesRef(indexTokenizer.folded(CHARS_MAX));
    }
}
