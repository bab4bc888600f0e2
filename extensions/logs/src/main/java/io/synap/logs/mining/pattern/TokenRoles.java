package io.synap.logs.mining.pattern;

import static io.synap.logs.mining.pattern.LogMessageTokens.isVariable;
import static io.synap.logs.mining.pattern.LogMessageTokens.isWord;

/**
 * What the form and the place of each word of a template say: whether it is a value or a part of the log statement. Each role is a set
 * of positions, as bits. Immutable.
 *
 * @param values tokens where programs print values: after an equals sign, in brackets, in a field of a separated list
 * @param names words that look like identifiers, or follow a label such as "user"
 * @param events words that say what happened, such as verbs
 * @param fixed what must be equal in all messages of a pattern: exception classes, routes, event types
 * @param queryStart where an SQL statement starts, which extends to the end; the token count if there is none
 * @param required a Bloom filter of the words that another message of the statement almost certainly has
 * @param present a Bloom filter of all words
 */
record TokenRoles(
        long words, long values, long names, long events, long fixed, int queryStart, long required, long present) {
    /** From so many key=value pairs on, a message is a record, in which keys can be optional. */
    private static final int RECORD_PAIRS_MIN = 3;

    /** From so many separators without a blank on, a message is a list of fields. */
    private static final int SEPARATORS_MIN = 6;

    static TokenRoles of(int[] tokens, String pieces) {
        return new Reader(tokens, TokenizedTemplate.split(pieces)).read();
    }

    /** The words that are probably written in the log statement. */
    long text() {
        return words & ~values;
    }

    private static final class Reader {
        private final int[] tokens;
        private final String[] pieces;
        private int pairs;
        private int colons;
        private int joinedColons;
        /** The angle brackets that enclose something, as bits. */
        private long angles;

        private int separators;
        private long words;
        private long values;
        private long names;
        private long events;
        private long fixed;

        Reader(int[] tokens, String[] pieces) {
            this.tokens = tokens;
            this.pieces = pieces;
            for (int i = 0; i < tokens.length; i++) {
                joinedColons += followsJoinedKey(i) ? 1 : 0;
                pairs += tokens[i] == '=' ? 1 : 0;
                colons += tokens[i] == ':' && isWord(at(i - 1)) && !isJoined(i + 1) ? 1 : 0;
            }
            long open = 0;
            for (int i = 0; i < tokens.length; i++) {
                separators += isSeparator(i) ? 1 : 0;
                if (tokens[i] == '<'
                        && (at(i + 2) == '>' || (isJoined(i + 1) && !LogMessageTokens.isMark(at(i + 1))))) {
                    open |= 1L << i;
                } else if (tokens[i] == '>'
                        && open != 0
                        && (at(i - 2) == '<' || (isJoined(i) && at(i - 1) != '-' && at(i - 1) != '='))) {
                    angles |= Long.highestOneBit(open) | 1L << i;
                    open ^= Long.highestOneBit(open);
                }
            }
        }

        TokenRoles read() {
            fixed = HttpRequestTokenizer.positions(tokens);
            int queryStart = tokens.length;
            for (int i = 0, depth = 0; i < tokens.length; i++) {
                depth = Math.max(0, depth + nesting(i));
                int textWords = Long.bitCount(words & ~values);
                if ((at(i - 1) == ':' && tokens[i] == LogMessageTokens.ANY && i == tokens.length - 1)
                        || (WordClass.SQL.has(tokens[i]) && textWords > 0 && !isWord(at(i - 1)))) {
                    queryStart = depth > 0 ? queryStart : Math.min(queryStart, i);
                }
                if (!isWord(tokens[i])) {
                    values |= (depth > 0 && depth > nesting(i)) || separators >= SEPARATORS_MIN ? 1L << i : 0;
                } else {
                    classify(i, depth > 0);
                }
            }
            if (tokens.length > 0 && NestedHeader.codeEnd(pieces[0], 0) > 0) {
                // The code identifies the statement.
                fixed |= 1;
                values = ~fixed;
            }
            long required = words & (fixed | (~values & ~names & WildcardSpans.range(0, queryStart)));
            return new TokenRoles(words, values, names, events, fixed, queryStart, filter(required), filter(words));
        }

        private void classify(int index, boolean isInBrackets) {
            long bit = 1L << index;
            String word = pieces[index].strip();
            boolean isFirst = (words & ~values) == 0;
            boolean isField = separators >= SEPARATORS_MIN
                    && (isSeparator(index - 1)
                            || isSeparator(index + 1)
                            || (isSeparator(index - 2) && isSeparator(index + 2)));
            words |= bit;
            if (isException(word)
                    || (WordClass.TRANSFER.has(at(index - 1))
                            && LogMessageTokens.isValue(tokens[index])
                            && !isInBrackets)
                    || (at(index - 1) == '=' && WordClass.TYPE_KEY.has(at(index - 2)) && !isInBrackets)
                    || (isField && words == bit && Character.isUpperCase(word.charAt(0)))) {
                fixed |= bit;
            } else if (isInBrackets || isField || isValue(index)) {
                values |= bit;
            } else if (isKey(index)) {
                names |= pairs >= RECORD_PAIRS_MIN && !isFirst ? bit : 0;
            } else if (!LogMessageTokens.isValue(tokens[index]) && isEvent(index, word)) {
                events |= bit;
            } else if (!isFirst && isName(index, word)) {
                names |= bit;
            }
        }

        private static boolean isException(String word) {
            return (word.endsWith("Exception") || word.endsWith("Error"))
                    && !word.startsWith("E")
                    && word.indexOf(' ') < 0;
        }

        private boolean isKey(int index) {
            return at(index + 1) == '=';
        }

        private boolean isValue(int index) {
            boolean followsValue = isVariable(at(index - 1)) ? at(index - 2) == '=' : (values << 1 >>> index & 1) != 0;
            return !isKey(index)
                    && (at(index - 1) == '='
                            || (followsValue && pairs >= RECORD_PAIRS_MIN && (isKey(index + 1) || isKey(index + 2)))
                            || (at(index - 1) == ':' && colons > 1 && endsField(index + 1) && followsComma(index))
                            || (joinedColons > 1 && followsJoinedKey(index))
                            || WordClass.LITERAL.has(tokens[index]));
        }

        /** As the value of state:idle does. */
        private boolean followsJoinedKey(int index) {
            return at(index - 1) == ':'
                    && isJoined(index)
                    && isWord(at(index - 2))
                    && !(at(index - 3) == ':' && isJoined(index - 2))
                    && at(index) != ':'
                    && at(index + 1) != ':';
        }

        private boolean endsField(int index) {
            return index == tokens.length || at(index) == ',' || at(index) == ';';
        }

        private boolean followsComma(int index) {
            return at(index - 3) == ',' || at(index - 4) == ',' || at(index + 1) == ',';
        }

        private boolean isEvent(int index, String word) {
            return WordClass.EVENT.has(tokens[index])
                    || WordClass.FAILURE.has(tokens[index])
                    || WordClass.OPPOSITE.has(tokens[index])
                    || ((word.endsWith("ed") || word.endsWith("ing"))
                            && word.length() > 5
                            && !WordClass.LABEL.has(at(index - 1)));
        }

        private boolean isName(int index, String word) {
            return WordClass.LABEL.has(at(index - 1)) || isIdentifier(word);
        }

        private static boolean isIdentifier(String word) {
            for (int i = 1; i < word.length(); i++) {
                if (!Character.isLetter(word.charAt(i)) || Character.isUpperCase(word.charAt(i))) {
                    return true;
                }
            }
            return false;
        }

        private int nesting(int index) {
            return switch (tokens[index]) {
                case '(', '[', '{' -> 1;
                case ')', ']', '}' -> -1;
                case '<' -> (int) (angles >>> index & 1);
                case '>' -> -(int) (angles >>> index & 1);
                default -> 0;
            };
        }

        private boolean isSeparator(int index) {
            return (at(index) == ',' || at(index) == ';' || (at(index) == '|' && pairs == 0)) && isJoined(index + 1);
        }

        /** Whether no blank is before the token. */
        private boolean isJoined(int index) {
            return index < tokens.length && !pieces[index].startsWith(" ");
        }

        private int at(int index) {
            return index >= 0 && index < tokens.length ? tokens[index] : ' ';
        }

        private long filter(long positions) {
            long filter = 0;
            for (long rest = positions; rest != 0; rest &= rest - 1) {
                filter |= 1L << (tokens[Long.numberOfTrailingZeros(rest)] >>> 8);
            }
            return filter;
        }
    }
}
