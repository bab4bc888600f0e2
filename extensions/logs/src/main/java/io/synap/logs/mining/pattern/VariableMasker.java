package io.synap.logs.mining.pattern;

import static io.synap.logs.mining.pattern.CharacterKinds.DIGIT;
import static io.synap.logs.mining.pattern.CharacterKinds.LETTER;
import static io.synap.logs.mining.pattern.CharacterKinds.NAME_SEPARATOR;
import static io.synap.logs.mining.pattern.CharacterKinds.NOT_HEX;
import static io.synap.logs.mining.pattern.CharacterKinds.kind;

import io.synap.logs.parse.KeywordSet;

/**
 * Splits a log message into {@link LogMessageTokens} and masks what looks like a variable: numbers, ids, times,
 * addresses, paths and quoted values. It also flags words that are probably values. It reads each character a bounded
 * number of times. Confined to one thread.
 *
 * <p>A mark is a punctuation token, and a run is a sequence of word characters. {@code kind(c)} returns a character's
 * class bits, such as LETTER and DIGIT; 0 means that it is not a word character.
 *
 * <p>Structure means nested log headers, message codes such as %LINK-3-UPDOWN, HTTP requests and quoted messages. The
 * legacy (version 0) rules, which are kept to match patterns stored under them, ignore structure.
 */
final class VariableMasker {
    /** The first code point of the CJK blocks. */
    private static final int CJK_START = 0x2e80;

    /** Enough for a full IPv6 address. */
    private static final int ADDRESS_CHARS_MAX = 40;

    /** The most characters of a punctuation sequence that a template keeps. */
    private static final int MARK_CHARS_MAX = 3;

    /** The rest of a longer message does not change its pattern. */
    static final int CHARS_MAX = 4_096;

    private static final int QUOTED_CHARS_MAX = 200;
    private static final int WORD_CHARS_MAX = 120;
    private static final int PHRASE_CHARS_MAX = 80;

    private static final KeywordSet UNITS =
            new KeywordSet("b kb mb gb tb kib mib gib tib byte bytes ns us ms s sec secs %");
    private static final KeywordSet TIME_ZONE_WORDS =
            new KeywordSet("utc gmt cet cest est edt cst cdt mst mdt pst pdt bst ist jst am pm");
    private static final KeywordSet FAILURE_WORDS = new KeywordSet(
            "not cannot unable invalid error errors fail fails failed failure exception reason cause because");

    private final LogMessageTokens tokens = new LogMessageTokens();
    private String line = "";
    private int start;
    private int end;
    private boolean hasDottedNames;
    /** Whether dotted names count as words, which applies when the message has no other words. */
    private boolean keepsDottedNames;

    /** Whether a failure keyword has been seen in this message. */
    private boolean hasSeenFailureKeyword;
    /** Whether a word ending in a lower-case letter has been seen in this message. */
    private boolean hasSeenLowerCaseWord;

    private int openBrackets;

    /** Whether the rules of {@link LogPattern#VERSION} 1 apply: nested headers, requests and quoted messages. */
    private boolean readsStructure;

    /** Whether the rule of version 2 applies: a quoted sentence can be the text of the statement. */
    private boolean readsQuotedSentences;

    /** The index of the quote that closes the last such sentence; -1 if the message has none. */
    private int quotedSentenceEnd;

    private boolean differsFromLegacyTokenization;

    /** Whether an HTTP request has been read in this message, so that the rest consists of access log fields. */
    private boolean isAfterHttpRequest;

    static boolean isBlank(char character) {
        return character == ' ' || Character.isISOControl(character);
    }

    private char charAt(int index) {
        return index >= start && index < end ? line.charAt(index) : ' ';
    }

    private boolean isAlphanumeric(int index) {
        return (kind(charAt(index)) & (LETTER | DIGIT)) != 0;
    }

    /** The tokens of the message that starts at this place of the line. They are valid until the next call. */
    LogMessageTokens mask(String text, int from) {
        return mask(text, from, LogPattern.VERSION);
    }

    /** Whether version 1 rules would tokenize the last message differently. */
    boolean hasQuotedSentence() {
        return quotedSentenceEnd >= 0;
    }

    /** The tokens of the last message. */
    LogMessageTokens tokens() {
        return tokens;
    }

    /** Whether version 0 rules would tokenize the last message differently. */
    boolean differsFromLegacyTokenization() {
        return differsFromLegacyTokenization;
    }

    /** Tokenizes by the version 0 rules. Stored patterns depend on the result, so it must never change. */
    LogMessageTokens maskAsVersion0(String text, int from) {
        return mask(text, from, /* version= */ 0);
    }

    /** Tokenizes by the rules of a {@link LogPattern#VERSION}. */
    LogMessageTokens mask(String text, int from, int version) {
        readsStructure = version >= 1;
        readsQuotedSentences = version >= 2;
        line = text;
        start = readsStructure ? NestedHeader.messageStart(text, from) : from;
        differsFromLegacyTokenization = start > from;
        end = Math.min(text.length(), start + CHARS_MAX);
        tokenize(false);
        if (hasDottedNames && tokens.wordCount() == 0) {
            tokenize(true);
        }
        line = "";
        return tokens;
    }

    private void tokenize(boolean keepingNames) {
        keepsDottedNames = keepingNames;
        hasDottedNames = false;
        hasSeenFailureKeyword = false;
        hasSeenLowerCaseWord = false;
        isAfterHttpRequest = false;
        openBrackets = 0;
        quotedSentenceEnd = -1;
        tokens.reset(line);
        for (int next = start; next < end && !tokens.isFull(); ) {
            char first = line.charAt(next);
            if (isBlank(first)) {
                next++;
            } else {
                // Structure never starts with a lower-case letter, so most words skip that check.
                int after = readsStructure && first <= 'Z' ? readStructure(next, first) : next;
                next = after > next ? after : kind(first) == 0 ? readPunctuation(next, first) : readRun(next);
            }
        }
    }

    // Each of the following methods adds the tokens that start at an index, and returns the index after them.

    /** Reads a message code, HTTP request or quoted message. Returns {@code from} if none starts here. */
    private int readStructure(int from, char first) {
        if (isAfterHttpRequest) {
            return charAt(from - 1) == ' ' ? readAccessLogField(from, first) : from;
        }
        int codeEnd = from == start ? NestedHeader.codeEnd(line, from) : from;
        if (codeEnd > from) {
            differsFromLegacyTokenization = true;
            tokens.addWord(from, codeEnd, codeEnd);
            return codeEnd;
        }
        int next = first == '"' || first >= 'A' ? HttpRequestTokenizer.read(line, from, end, tokens) : from;
        isAfterHttpRequest = next > from;
        next = !isAfterHttpRequest && first == '"' && isQuotedMessage(from) ? emitPunctuation(from) : next;
        differsFromLegacyTokenization |= next > from;
        return next;
    }

    /**
     * Reads an access log field after the request. A dash is an empty field and becomes a variable. Quoted fields, such
     * as the user agent, are skipped.
     */
    private int readAccessLogField(int from, char first) {
        int close = first == '"' ? line.indexOf('"', from + 1, end) : -1;
        if (close < 0) {
            return first == '-' && charAt(from + 1) == ' ' ? emitVariable(from, from + 1) : from;
        }
        if (charAt(close + 1) == ' ' && kind(charAt(close + 2)) == DIGIT) {
            // Keep a duration after the quoted fields from collapsing into the size before them.
            tokens.addRouteSegment(close + 2, close + 2, /* isParameter= */ true);
        }
        return close + 1;
    }

    /** Whether the quotes contain the message itself, not a value. */
    private boolean isQuotedMessage(int open) {
        boolean followsHeader = open == start && differsFromLegacyTokenization;
        return (followsHeader || line.startsWith("msg=", open - "msg=".length()))
                && Character.isLetter(charAt(open + 1));
    }

    private int emitVariable(int from, int to) {
        tokens.addVariable(from, to);
        return to;
    }

    /** Returns 1 for an opening bracket, -1 for a closing one, and 0 otherwise. */
    static int bracketDepthChange(char character) {
        return switch (character) {
            case '(', '[', '{' -> 1;
            case ')', ']', '}' -> -1;
            default -> 0;
        };
    }

    private int emitPunctuation(int index) {
        openBrackets += bracketDepthChange(line.charAt(index));
        tokens.addPunctuation(index, index + 1);
        return index + 1;
    }

    private int emitEnclosedVariable(int open, int close) {
        return emitPunctuation(emitVariable(emitPunctuation(open), close));
    }

    private int readPunctuation(int index, char mark) {
        return switch (mark) {
            case '"', '\'' -> readQuoted(index, mark);
            // In ASCII, ']' and '}' come two places after their opening brackets.
            case '[', '(', '{' -> readBracketed(index, mark == '(' ? ')' : (char) (mark + 2));
            case '=' -> readAssignedValue(emitPunctuation(index));
            case '<', '>' ->
                isBlank(charAt(index - 1)) && isComparisonWithNumber(index)
                        ? emitVariable(index, runEnd(index + 1))
                        : emitPunctuation(index);
            default -> emitPunctuation(index);
        };
    }

    /** Whether the sign belongs to a number, as in "<1 sec". */
    private boolean isComparisonWithNumber(int sign) {
        return kind(charAt(sign + 1)) == DIGIT && isBlank(charAt(runEnd(sign + 1)));
    }

    private int readQuoted(int open, char quote) {
        // A quote directly after a letter or digit is an apostrophe or a closing quote.
        if (isAlphanumeric(open - 1) || open == quotedSentenceEnd) {
            return emitPunctuation(open);
        }
        int close = line.indexOf(quote, open + 1, Math.min(end, open + 2 + QUOTED_CHARS_MAX));
        if (close < 0 || isAlphanumeric(close + 1)) {
            return emitPunctuation(open);
        }
        int methodEnd = runEnd(open + 1);
        if (charAt(methodEnd) == ' '
                && charAt(methodEnd + 1) == '/'
                && line.indexOf(" HTTP/", methodEnd, close + 1) > 0) {
            // Keep the HTTP method as a constant, because it identifies the event.
            tokens.addWord(emitPunctuation(open), methodEnd, methodEnd);
            return emitPunctuation(emitVariable(methodEnd + 1, close));
        }
        if (readsQuotedSentences && charAt(methodEnd) == ' ' && isStatementText(open, close)) {
            quotedSentenceEnd = close;
            differsFromLegacyTokenization = true;
            return emitPunctuation(open);
        }
        return emitEnclosedVariable(open, close);
    }

    /** Whether the quotes hold a sentence that is no field's value, with few words before it and at most fields after it. */
    private boolean isStatementText(int open, int close) {
        return openBrackets == 0
                && !isAfterHttpRequest
                && tokens.codeFromEnd(1) != '='
                && (!Character.isLetter(charAt(close + 2))
                        || charAt(runEnd(close + 2)) == '='
                        || kind(charAt(runEnd(close + 2) + 1)) == DIGIT
                        || tokens.wordCount() == 0)
                && tokens.hasFewTextWords()
                && EnclosedText.isSentence(line, open + 1, close);
    }

    /** A list of simple items is one variable, and so is an empty one, but not the brackets of a call. */
    private int readBracketed(int open, char closing) {
        int items = 0;
        int next = open + 1;
        for (int itemEnd = runEnd(next); itemEnd > next; itemEnd = runEnd(next)) {
            items++;
            next = charAt(itemEnd) != ',' ? itemEnd : charAt(itemEnd + 1) == ' ' ? itemEnd + 2 : itemEnd + 1;
        }
        boolean isCall = isAlphanumeric(open - 1) || ")]}".indexOf(charAt(open - 1)) >= 0;
        return charAt(next) == closing && (items > 1 || (items == 0 && !isCall))
                ? emitEnclosedVariable(open, next)
                : emitPunctuation(open);
    }

    /** The value after an equals sign is one variable if it is more than a word. */
    private int readAssignedValue(int from) {
        int depth = 0;
        int charClassBits = 0;
        int next = from;
        for (; next < end; next++) {
            char c = line.charAt(next);
            depth += bracketDepthChange(c);
            if (depth < 0 || (depth == 0 && (isBlank(c) || ",;\"'".indexOf(c) >= 0))) {
                break;
            }
            charClassBits |= c == ':' ? NAME_SEPARATOR : kind(c);
        }
        next = trimSentencePunctuation(from, next);
        boolean isValue = depth <= 0 && (charClassBits & (DIGIT | NAME_SEPARATOR)) != 0 && !isPlainWord(from, next);
        return isValue ? emitVariable(from, next) : from;
    }

    private boolean isPlainWord(int from, int to) {
        for (int i = from; i < to; i++) {
            if ((kind(line.charAt(i)) & LETTER) == 0) {
                return false;
            }
        }
        return true;
    }

    /** Returns the end of a run of word characters. A run also ends at ".." and at a change to or from ideographs. */
    private int runEnd(int from) {
        boolean ideographs = charAt(from) >= CJK_START;
        int next = from;
        while (next < end) {
            char c = line.charAt(next);
            if (kind(c) == 0 || (c >= CJK_START) != ideographs || (c == '.' && charAt(next + 1) == '.')) {
                break;
            }
            next++;
        }
        return next;
    }

    private int trimSentencePunctuation(int from, int to) {
        int trimmedEnd = to;
        while (trimmedEnd > from
                && (charAt(trimmedEnd - 1) == '.' || charAt(trimmedEnd - 1) == '!' || charAt(trimmedEnd - 1) == '?')) {
            trimmedEnd--;
        }
        return trimmedEnd;
    }

    /** Reads a run and classifies it as a word, URL or path, address, number, unit, punctuation or dotted name. */
    private int readRun(int from) {
        int lettersEnd = from;
        // Scan ASCII letters. OR with a space (0x20) converts a letter to lower case.
        while (lettersEnd < end && (char) ((line.charAt(lettersEnd) | ' ') - 'a') <= 'z' - 'a') {
            lettersEnd++;
        }
        if (charAt(lettersEnd) == ' ' && lettersEnd - from <= WORD_CHARS_MAX && !isUnitOrZone(from, lettersEnd)) {
            // Most runs are plain words, which need none of the other checks.
            return readWord(from, lettersEnd);
        }
        int fullEnd = runEnd(from);
        if (isUrlOrPath(from, fullEnd)) {
            return emitVariable(from, urlOrPathEnd(from));
        }
        int to = trimSentencePunctuation(from, fullEnd);
        // Only sentence punctuation is here, such as "...". Repeats of the character form one token.
        if (to == from) {
            int next = from + 1;
            while (charAt(next) == charAt(from)) {
                next++;
            }
            tokens.addPunctuation(from, Math.min(next, from + MARK_CHARS_MAX));
            return next;
        }
        int charClassBits = 0;
        for (int i = from; i < to; i++) {
            charClassBits |= kind(line.charAt(i));
        }
        if ((charClassBits & NOT_HEX) == 0 && charAt(to) == ':' && addressEnd(from) > from) {
            return emitVariable(from, addressEnd(from));
        }
        if ((charClassBits & DIGIT) != 0) {
            return readRunContainingDigit(from, to, charClassBits);
        }
        if (isUnitOrZone(from, to)) {
            tokens.extendLastVariable(to);
            return to;
        }
        if ((charClassBits & LETTER) == 0) {
            tokens.addPunctuation(from, Math.min(to, from + MARK_CHARS_MAX));
            return to;
        }
        return (charClassBits & NAME_SEPARATOR) != 0 || to - from > WORD_CHARS_MAX
                ? readDottedName(from, to)
                : readWord(from, to);
    }

    /** Whether a URL or a path starts here. */
    private boolean isUrlOrPath(int from, int runEnd) {
        char first = line.charAt(from);
        if (first == '/') {
            return runEnd > from + 1 && charAt(from - 1) != ')' && charAt(from - 1) != ']';
        }
        if (first == '.') {
            return charAt(from + 1) == '/' || (charAt(from + 1) == '.' && charAt(from + 2) == '/');
        }
        return charAt(runEnd) == ':'
                && ((charAt(runEnd + 1) == '/' && charAt(runEnd + 2) == '/')
                        || (runEnd == from + 1 && charAt(runEnd + 1) == '\\'));
    }

    private int urlOrPathEnd(int from) {
        int next = from;
        while (!isBlank(charAt(next)) && ",;\"'()[]{}<>".indexOf(charAt(next)) < 0) {
            next++;
        }
        return Math.max(from + 1, trimSentencePunctuation(from, charAt(next - 1) == ':' ? next - 1 : next));
    }

    /** The end of a hardware or IPv6 address; {@code from} if none starts there. */
    private int addressEnd(int from) {
        int colons = 0;
        int next = from;
        for (;
                next < from + ADDRESS_CHARS_MAX && (charAt(next) == ':' || Character.digit(charAt(next), 16) >= 0);
                next++) {
            colons += charAt(next) == ':' ? 1 : 0;
        }
        return colons < 3 || isAlphanumeric(next) ? from : charAt(next - 1) == ':' ? next - 1 : next;
    }

    /** A name with a short number, such as eth0, is a word; all else with a digit is a variable. */
    private int readRunContainingDigit(int from, int to, int charClassBits) {
        int lettersEnd = from;
        while (lettersEnd < to && (kind(line.charAt(lettersEnd)) & LETTER) != 0) {
            lettersEnd++;
        }
        int digitsEnd = lettersEnd;
        while (digitsEnd < to && kind(line.charAt(digitsEnd)) == DIGIT) {
            digitsEnd++;
        }
        // A name has at least two letters followed by at most three digits, and is not a hexadecimal number.
        boolean isName =
                (charClassBits & NOT_HEX) != 0 && digitsEnd == to && lettersEnd - from >= 2 && to - lettersEnd <= 3;
        if (!isName || to - from > WORD_CHARS_MAX) {
            return emitVariable(from, to);
        }
        tokens.addWord(from, lettersEnd, to);
        return to;
    }

    /** Whether this is the unit or the time zone of the number before it. */
    private boolean isUnitOrZone(int from, int to) {
        if (tokens.codeFromEnd(1) != LogMessageTokens.VARIABLE) {
            return false;
        }
        // A one-letter unit, such as "s", counts only after a digit.
        boolean followsValue = to - from > 1 ? isAlphanumeric(from - 2) : kind(charAt(from - 2)) == DIGIT;
        // A word before '=' or ':' is a key. A time zone counts only after a time that ends in ":mm" or ":ss".
        return followsValue
                && charAt(from - 1) == ' '
                && charAt(to) != '='
                && charAt(to) != ':'
                && (UNITS.contains(line, from, to)
                        || (charAt(from - 4) == ':' && TIME_ZONE_WORDS.contains(line, from, to)));
    }

    /**
     * A name with dots or slashes is a variable, unless it identifies the event: a call, an exception or a constant.
     */
    private int readDottedName(int from, int to) {
        hasDottedNames = true;
        boolean isEvent = keepsDottedNames
                || endsWithConstantName(from, to)
                || (charAt(to) == '(' && charAt(to + 1) == ')')
                || line.startsWith("Exception", to - "Exception".length())
                || line.startsWith("Error", to - "Error".length());
        if (!isEvent || to - from > WORD_CHARS_MAX) {
            return emitVariable(from, to);
        }
        tokens.addWord(from, to, to);
        return to;
    }

    /** Whether the name ends as android.intent.action.SCREEN_ON does. */
    private boolean endsWithConstantName(int from, int to) {
        int part = to;
        while (part > from && (Character.isUpperCase(charAt(part - 1)) || charAt(part - 1) == '_')) {
            part--;
        }
        return to - part > 3 && charAt(part - 1) == '.' && Character.isLowerCase(charAt(from));
    }

    /**
     * Adds a word as a variable if it is part of a date; as a probable value if it starts an error reason, is assigned
     * inside brackets or is an upper-case constant; otherwise as literal text.
     */
    private int readWord(int from, int to) {
        if (KeywordSet.DATES.contains(line, from, to) && isFollowedByDatePart(to)) {
            return emitVariable(from, to);
        }
        int reasonEnd = startsErrorReason(from, to) ? phraseEnd(from, to) : from;
        if (reasonEnd > from || (openBrackets > 0 && tokens.codeFromEnd(1) == '=') || isUpperCaseConstant(from, to)) {
            tokens.addProbableValue(from, Math.max(to, reasonEnd));
            return Math.max(to, reasonEnd);
        }
        // A contraction such as "can't" also signals a failure.
        hasSeenFailureKeyword |=
                FAILURE_WORDS.contains(line, from, to) || (charAt(to) == '\'' && charAt(to + 1) == 't');
        hasSeenLowerCaseWord |= Character.isLowerCase(charAt(to - 1));
        int wordEnd = to;
        // A name such as Alice Smith is one word, so that it can vary at one position.
        while (isCapitalized(from)
                && charAt(wordEnd) == ' '
                && isCapitalized(wordEnd + 1)
                && wordEnd - from < WORD_CHARS_MAX) {
            int next = trimSentencePunctuation(wordEnd + 1, runEnd(wordEnd + 1));
            // A space as the previous token means that this is the message's first word, whose capital does not
            // indicate a name.
            if (tokens.codeFromEnd(1) == ' '
                    || !isPlainWord(wordEnd + 1, next)
                    || KeywordSet.DATES.contains(line, wordEnd + 1, next)) {
                break;
            }
            if (readsStructure && tokens.codeFromEnd(1) == ']') {
                // After a bracketed prefix such as "[main]", the capital starts a sentence rather than a multi-word
                // name.
                differsFromLegacyTokenization = true;
                break;
            }
            wordEnd = next;
        }
        tokens.addWord(from, wordEnd, wordEnd);
        return wordEnd;
    }

    /** Whether the word is in UPPER_SNAKE_CASE, in a message that is not all upper case. */
    private boolean isUpperCaseConstant(int from, int to) {
        int next = from;
        while (next < to && (Character.isUpperCase(charAt(next)) || charAt(next) == '_')) {
            next++;
        }
        return hasSeenLowerCaseWord && next == to && to - from > 2;
    }

    /** Whether the text of an error can start with this word, as in "cannot open the file: Is a directory". */
    private boolean startsErrorReason(int from, int to) {
        int before = tokens.codeFromEnd(1);
        boolean followsDelimiter = switch (before) {
            case ':' -> tokens.codeFromEnd(2) != ':';
            case '=', '>', '-' -> charAt(from - 1) == ' ';
            case '(' -> charAt(from - 2) == ' ';
            default -> false;
        };
        boolean isSentence = isCapitalized(from) && charAt(to) == ' ' && Character.isLowerCase(charAt(to + 1));
        if (hasSeenFailureKeyword) {
            return (followsDelimiter || (isSentence && !LogMessageTokens.isPunctuationOrKeyword(before)))
                    && tokens.wordCount() > 1;
        }
        // Without a failure keyword, only a capitalized phrase after a delimiter counts. Text after a tag such as
        // "pool(main):" is excluded because it is the message itself, and a verb such as "Closing" because it names the
        // event.
        return followsDelimiter
                && isSentence
                && (before == '='
                        || !(LogMessageTokens.isPunctuationOrKeyword(tokens.codeFromEnd(2))
                                || LogMessageTokens.isPunctuationOrKeyword(tokens.codeFromEnd(3))))
                && !line.startsWith("ing", to - 3)
                && !line.startsWith("ed", to - 2)
                && tokens.wordCount() > 1;
    }

    /** The end of a few plain words that end a clause; {@code from} if something else follows them. */
    private int phraseEnd(int from, int firstEnd) {
        int wordEnd = firstEnd;
        while (charAt(wordEnd) == ' ' && isAlphanumeric(wordEnd + 1)) {
            int next = trimSentencePunctuation(wordEnd + 1, runEnd(wordEnd + 1));
            if (next - from > PHRASE_CHARS_MAX || !isPlainWord(wordEnd + 1, next)) {
                return from;
            }
            wordEnd = next;
        }
        // A clause ends at the end of the message, before " (" or at closing punctuation. A colon ends only a
        // capitalized multi-word phrase after a failure keyword.
        boolean endsClause = charAt(wordEnd) == ' '
                ? wordEnd + 1 >= end || charAt(wordEnd + 1) == '('
                : ".,;)]!".indexOf(charAt(wordEnd)) >= 0
                        || (charAt(wordEnd) == ':'
                                && hasSeenFailureKeyword
                                && wordEnd > firstEnd
                                && isCapitalized(from));
        return endsClause ? wordEnd : from;
    }

    private boolean isCapitalized(int index) {
        return Character.isUpperCase(charAt(index)) && Character.isLowerCase(charAt(index + 1));
    }

    /** Whether a number, month or weekday follows the word that ends at this index. */
    private boolean isFollowedByDatePart(int index) {
        int next = charAt(index) == ',' ? index + 1 : index;
        next += charAt(next + 1) == ' ' ? 2 : 1;
        return kind(charAt(next)) == DIGIT || KeywordSet.DATES.contains(line, next, runEnd(next));
    }
}
