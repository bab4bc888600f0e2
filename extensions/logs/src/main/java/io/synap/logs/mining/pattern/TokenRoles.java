package io.synap.logs.mining.pattern;

import static io.synap.logs.mining.pattern.LogMessageTokens.isVariableOrWildcard;
import static io.synap.logs.mining.pattern.LogMessageTokens.isWord;

/**
 * Classifies each template token by its form and position, as a value or as literal text of the log statement. Each
 * role is a bit mask of positions. Immutable.
 *
 * @param values tokens where programs print values: after an equals sign, in brackets, in a field of a delimited
 *     list
 * @param names words that look like identifiers, or follow a label such as "user"
 * @param events words that describe the event, such as verbs
 * @param fixed tokens that must be equal in all messages of a pattern: exception classes, routes, event types
 * @param enclosed the text in brackets that is not simply a value
 * @param queryStart the start of a trailing SQL statement; the token count if there is none
 * @param requiredWordsFilter a Bloom filter of the words that every message of the statement almost certainly has
 * @param allWordsFilter a Bloom filter of all words
 */
record TokenRoles(
        long words,
        long values,
        long names,
        long events,
        long fixed,
        EnclosedText enclosed,
        int queryStart,
        long requiredWordsFilter,
        long allWordsFilter) {
    /** A message with at least this many key=value pairs is a record, whose keys can be optional. */
    private static final int RECORD_PAIRS_MIN = 3;

    /** A message with at least this many separators not followed by a space is a delimited list of fields. */
    private static final int SEPARATORS_MIN = 6;

    static TokenRoles of(int[] tokens, String tokenizedTemplate, int version) {
        String[] texts = TokenizedTemplate.split(tokenizedTemplate);
        return new Classifier(tokens, texts, version >= 2 ? EnclosedText.of(tokens, texts) : EnclosedText.NONE)
                .classifyAll();
    }

    /** The words that are probably written in the log statement. */
    long statementWords() {
        return words & ~values;
    }

    /**
     * Computes the roles of one template. Tokens are {@link LogMessageTokens} codes: punctuation (a mark) is its own
     * character, a word is a hash, and ANY is a wildcard.
     */
    private static final class Classifier {
        private final int[] tokens;
        private final String[] tokenTexts;
        private final EnclosedText enclosed;

        /** The number of equals signs, as in "key=value". */
        private int pairCount;

        /** The number of colons as in "key: value". */
        private int colonCount;

        /** The number of colons as in "key:value". */
        private int joinedColonCount;
        /** A bit mask of the paired angle brackets. */
        private long angleBrackets;

        private int separatorCount;
        private long words;
        private long values;
        private long names;
        private long events;
        private long fixed;

        Classifier(int[] tokens, String[] tokenTexts, EnclosedText enclosed) {
            this.enclosed = enclosed;
            this.tokens = tokens;
            this.tokenTexts = tokenTexts;
            for (int i = 0; i < tokens.length; i++) {
                joinedColonCount += followsJoinedKey(i) ? 1 : 0;
                pairCount += tokens[i] == '=' ? 1 : 0;
                colonCount += tokens[i] == ':' && isWord(tokenAt(i - 1)) && !hasNoLeadingSpace(i + 1) ? 1 : 0;
            }
            long unclosedAngleBrackets = 0;
            for (int i = 0; i < tokens.length; i++) {
                separatorCount += isSeparator(i) ? 1 : 0;
                // Angle brackets pair up only if they enclose one token or touch their content. This excludes
                // comparisons and arrows.
                if (tokens[i] == '<'
                        && (tokenAt(i + 2) == '>'
                                || (hasNoLeadingSpace(i + 1)
                                        && !LogMessageTokens.isPunctuationOrKeyword(tokenAt(i + 1))))) {
                    unclosedAngleBrackets |= 1L << i;
                } else if (tokens[i] == '>'
                        && unclosedAngleBrackets != 0
                        && (tokenAt(i - 2) == '<'
                                || (hasNoLeadingSpace(i) && tokenAt(i - 1) != '-' && tokenAt(i - 1) != '='))) {
                    angleBrackets |= Long.highestOneBit(unclosedAngleBrackets) | 1L << i;
                    unclosedAngleBrackets ^= Long.highestOneBit(unclosedAngleBrackets);
                }
            }
        }

        TokenRoles classifyAll() {
            fixed = HttpRequestTokenizer.requestPositions(tokens);
            int queryStart = tokens.length;
            for (int i = 0, depth = 0; i < tokens.length; i++) {
                depth = Math.max(0, depth + bracketDepthChange(i));
                int textWords = Long.bitCount(words & ~values);
                // A query starts at an SQL keyword that comes after some message text but not directly after a word. A
                // final wildcard after a colon can be a query that was already generalized.
                if ((tokenAt(i - 1) == ':' && tokens[i] == LogMessageTokens.ANY && i == tokens.length - 1)
                        || (WordClass.SQL.contains(tokens[i]) && textWords > 0 && !isWord(tokenAt(i - 1)))) {
                    queryStart = depth > 0 ? queryStart : Math.min(queryStart, i);
                }
                if ((enclosed.statement() >>> i & 1) != 0) {
                    classifyEnclosedStatement(i);
                } else if (!isWord(tokens[i])) {
                    // Punctuation and variables are part of a value inside brackets (excluding the outermost pair) and
                    // in a delimited list.
                    values |= (depth > 0 && depth > bracketDepthChange(i)) || separatorCount >= SEPARATORS_MIN
                            ? 1L << i
                            : 0;
                } else {
                    classifyWord(i, depth > 0);
                }
            }
            if (tokens.length > 0 && NestedHeader.codeEnd(tokenTexts[0], 0) > 0) {
                // A leading message code such as %LINK-3-UPDOWN identifies the log statement by itself, so all other
                // tokens are values.
                fixed |= 1;
                values = ~fixed;
            }
            // The required words are the fixed ones, and the literal words before any SQL.
            long required = words & (fixed | (~values & ~names & WildcardSpans.range(0, queryStart)));
            return new TokenRoles(
                    words,
                    values,
                    names,
                    events,
                    fixed,
                    enclosed,
                    queryStart,
                    bloomFilter(required),
                    bloomFilter(words));
        }

        /** No such word counts as a name, because it is often the logging method, or a phrase in title case. */
        private void classifyEnclosedStatement(int index) {
            if (isWord(tokens[index])) {
                long bit = 1L << index;
                String word = tokenTexts[index].strip();
                words |= bit;
                fixed |= isExceptionClassName(word) ? bit : 0;
                boolean fillsBrackets = bracketDepthChange(index - 1) > 0 && tokenAt(index + 1) == ']';
                events |= fillsBrackets || word.indexOf(' ') > 0 || isEventWord(index, word) ? bit : 0;
            }
        }

        private void classifyWord(int index, boolean isInBrackets) {
            long bit = 1L << index;
            String word = tokenTexts[index].strip();
            boolean isFirstLiteralWord = (words & ~values) == 0;
            boolean isDelimitedField = separatorCount >= SEPARATORS_MIN
                    && (isSeparator(index - 1)
                            || isSeparator(index + 1)
                            || (isSeparator(index - 2) && isSeparator(index + 2)));
            words |= bit;
            // These words identify the event: an exception class, a message type as in "sent ACK", the value in
            // "event=login", and a capitalized first field of a delimited list.
            if (isExceptionClassName(word)
                    || (WordClass.TRANSFER.contains(tokenAt(index - 1))
                            && LogMessageTokens.isProbableValue(tokens[index])
                            && !isInBrackets)
                    || (tokenAt(index - 1) == '=' && WordClass.TYPE_KEY.contains(tokenAt(index - 2)) && !isInBrackets)
                    || (isDelimitedField && words == bit && Character.isUpperCase(word.charAt(0)))) {
                fixed |= bit;
            } else if (isInBrackets || isDelimitedField || isValue(index)) {
                values |= bit;
            } else if (isKey(index)) {
                // A record's keys can be optional, so they count as names rather than required words.
                names |= pairCount >= RECORD_PAIRS_MIN && !isFirstLiteralWord ? bit : 0;
            } else if (!LogMessageTokens.isProbableValue(tokens[index]) && isEventWord(index, word)) {
                events |= bit;
            } else if (!isFirstLiteralWord && isLabeledOrIdentifier(index, word)) {
                names |= bit;
            }
        }

        /** Whether the word is an exception class name. The plain words "Error" and "Exception" are not. */
        private static boolean isExceptionClassName(String word) {
            return (word.endsWith("Exception") || word.endsWith("Error"))
                    && !word.equals("Exception")
                    && !word.equals("Error")
                    && word.indexOf(' ') < 0;
        }

        private boolean isKey(int index) {
            return tokenAt(index + 1) == '=';
        }

        /**
         * Whether the word stands where a value is printed: in "key=value", as a further word of such a value before
         * the next key, in "a: x, b: y", in "a:x b:y", or as a literal such as "true".
         */
        private boolean isValue(int index) {
            // The shifts test whether the previous position is in the values mask.
            boolean followsValue = isVariableOrWildcard(tokenAt(index - 1))
                    ? tokenAt(index - 2) == '='
                    : (values << 1 >>> index & 1) != 0;
            return !isKey(index)
                    && (tokenAt(index - 1) == '='
                            || (followsValue && pairCount >= RECORD_PAIRS_MIN && (isKey(index + 1) || isKey(index + 2)))
                            || (tokenAt(index - 1) == ':'
                                    && colonCount > 1
                                    && endsField(index + 1)
                                    && isInCommaSeparatedPair(index))
                            || (joinedColonCount > 1 && followsJoinedKey(index))
                            || WordClass.LITERAL.contains(tokens[index]));
        }

        /** Whether the token follows a key and a colon with no space, like "idle" in "state:idle". */
        private boolean followsJoinedKey(int index) {
            return tokenAt(index - 1) == ':'
                    && hasNoLeadingSpace(index)
                    && isWord(tokenAt(index - 2))
                    && !(tokenAt(index - 3) == ':' && hasNoLeadingSpace(index - 2))
                    && tokenAt(index) != ':'
                    && tokenAt(index + 1) != ':';
        }

        private boolean endsField(int index) {
            return index == tokens.length || tokenAt(index) == ',' || tokenAt(index) == ';';
        }

        /** Whether a comma follows this value, or precedes its key of one or two tokens. */
        private boolean isInCommaSeparatedPair(int index) {
            return tokenAt(index - 3) == ',' || tokenAt(index - 4) == ',' || tokenAt(index + 1) == ',';
        }

        /**
         * Whether the word describes what happened: a listed verb or state, or a longer word in -ed or -ing that does
         * not follow a label.
         */
        private boolean isEventWord(int index, String word) {
            return WordClass.describesEvent(tokens[index])
                    || (WordClass.isParticiple(word, 0, word.length())
                            && !WordClass.LABEL.contains(tokenAt(index - 1)));
        }

        private boolean isLabeledOrIdentifier(int index, String word) {
            return WordClass.LABEL.contains(tokenAt(index - 1)) || isIdentifier(word);
        }

        /** Whether the word has a non-letter or a capital after its first character, like user_id or userId. */
        private static boolean isIdentifier(String word) {
            for (int i = 1; i < word.length(); i++) {
                if (!Character.isLetter(word.charAt(i)) || Character.isUpperCase(word.charAt(i))) {
                    return true;
                }
            }
            return false;
        }

        private int bracketDepthChange(int index) {
            return switch (tokens[index]) {
                case '(', '[', '{' -> 1;
                case ')', ']', '}' -> -1;
                case '<' -> (int) (angleBrackets >>> index & 1);
                case '>' -> -(int) (angleBrackets >>> index & 1);
                default -> 0;
            };
        }

        /**
         * Whether the token delimits fields: a comma or semicolon, or a bar in a message without key=value pairs, with
         * no space after it.
         */
        private boolean isSeparator(int index) {
            return (tokenAt(index) == ',' || tokenAt(index) == ';' || (tokenAt(index) == '|' && pairCount == 0))
                    && hasNoLeadingSpace(index + 1);
        }

        /** Whether the token has no leading space. */
        private boolean hasNoLeadingSpace(int index) {
            return index < tokens.length && !tokenTexts[index].startsWith(" ");
        }

        private int tokenAt(int index) {
            return index >= 0 && index < tokens.length ? tokens[index] : ' ';
        }

        private long bloomFilter(long positions) {
            long bloomFilter = 0;
            for (long rest = positions; rest != 0; rest &= rest - 1) {
                // Java uses only the low six bits of a shift distance, so bits 8 to 13 of the word's hash select the
                // filter bit.
                bloomFilter |= 1L << (tokens[Long.numberOfTrailingZeros(rest)] >>> 8);
            }
            return bloomFilter;
        }
    }
}
