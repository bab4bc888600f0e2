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
 * Tokenizes text, for the index and for queries alike. A word is a run of letters and digits, without case. In scripts
 * that have no blanks, each character is a word. An address, a path or an id is therefore a phrase. Confined to one
 * thread.
 */
final class IndexTokenizer {
    /** The index has only the start of a longer word. */
    static final int CHARS_MAX = 64;

    /** A colour of a terminal, or what JSON writes for a character. Either would become a part of the next word. */
    private static final Pattern ESCAPE =
            Pattern.compile("((?:\\e|\\\\u001[bB])\\[[0-9;]{0,32}m)|\\\\u(\\p{XDigit}{4})|\\\\[nrt\\\\]");

    private static final int FIRST_WITHOUT_BLANKS = 0xe00;
    private static final Set<Character.UnicodeScript> WITHOUT_BLANKS = Set.of(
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

    /** The texts of an entry in which words are found: those of its lines, and exceptions in its attributes. */
    static List<String> textsOf(ParsedLogEntry entry) {
        List<String> exceptions = ExceptionAttributes.textsOf(entry);
        return exceptions.isEmpty()
                ? linesOf(entry)
                : Stream.concat(linesOf(entry).stream(), exceptions.stream()).toList();
    }

    /** The body, the body as it is meant, and a message that neither has. */
    static List<String> linesOf(ParsedLogEntry entry) {
        String body = entry.body();
        String meant = body.indexOf('\\') < 0 && body.indexOf('\u001b') < 0
                ? body
                : ESCAPE.matcher(body).replaceAll(IndexTokenizer::unescaped);
        List<String> texts = meant.length() == body.length() ? List.of(body) : List.of(body, meant);
        return body.endsWith(entry.message()) || meant.contains(entry.message())
                ? texts
                : Stream.concat(texts.stream(), Stream.of(entry.message())).toList();
    }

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

    /** Whether a word can have this character beside others. */
    static boolean joins(int point) {
        return point < 0x80
                ? (point >= '0' && point <= '9') || ((point | 0x20) >= 'a' && (point | 0x20) <= 'z')
                : isText(point) && !standsAlone(point);
    }

    private static boolean isText(int point) {
        int type = Character.getType(point);
        return Character.isLetterOrDigit(point)
                || type == Character.NON_SPACING_MARK
                || type == Character.COMBINING_SPACING_MARK;
    }

    private static boolean standsAlone(int point) {
        return point >= FIRST_WITHOUT_BLANKS
                && ((isText(point) && WITHOUT_BLANKS.contains(Character.UnicodeScript.of(point)))
                        || Character.isEmojiPresentation(point));
    }

    void start(String other) {
        text = other;
        end = 0;
    }

    /** Goes to the next word; false if there is none. */
    boolean next() {
        while (end < text.length()) {
            start = end;
            int point = text.codePointAt(end);
            end += Character.charCount(point);
            if (joins(point)) {
                while (end < text.length() && joins(text.codePointAt(end))) {
                    end += Character.isHighSurrogate(text.charAt(end)) ? 2 : 1;
                }
                return true;
            }
            if (standsAlone(point)) {
                return true;
            }
        }
        return false;
    }

    boolean isCut() {
        return end - start > CHARS_MAX;
    }

    /** Writes the word as the index has it. */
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
            // Digits have this bit already.
            bytes[i] = (byte) (each | 0x20);
        }
        term.setLength(length);
    }

    private String folded(int charsMax) {
        StringBuilder word = new StringBuilder();
        for (int at = start; at < end && at - start < charsMax; ) {
            int point = text.codePointAt(at);
            at += Character.charCount(point);
            word.appendCodePoint(Character.toLowerCase(Character.toUpperCase(point)));
        }
        return word.toString();
    }

    /** A word of {@link #of} as the index has it. */
    static BytesRef term(String word) {
        IndexTokenizer indexTokenizer = new IndexTokenizer();
        indexTokenizer.start(word);
        indexTokenizer.end = word.length();
        return new BytesRef(indexTokenizer.folded(CHARS_MAX));
    }
}
