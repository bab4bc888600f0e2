package io.synap.extension.text;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Compiles the regular expressions of one request and limits their total size. RE2/J matches in linear time, but
 * expands repetitions such as <code>(a{1000}){1000}</code> without a limit. Compiling an invalid or oversized
 * expression throws IllegalArgumentException. Confined to one thread; the resulting patterns and predicates are
 * thread-safe.
 */
public final class BoundedRegexCompiler {
    /** The limit on total regex size times characters scanned per text, which amounts to a few seconds at worst. */
    public static final long WORK_MAX = 200_000_000;

    /** The minimum cost per character, however small the expression. */
    private static final int CHAR_COST_MIN = 50;

    private static final int GROUPS_MAX = 100;

    private static final int LITERALS_MAX = 16;
    private static final String METACHARACTERS = "\\.+*?()|[]{}^$";

    /** The estimated compiled size of all expressions so far. */
    private long totalSize;

    public Pattern compile(String regex) {
        return compile(regex, 0);
    }

    public Pattern compile(String regex, int flags) {
        totalSize += RegexComplexityCheck.estimateSize(regex);
        if (totalSize > RegexComplexityCheck.SIZE_MAX) {
            throw new IllegalArgumentException("the regular expression is too large; use fewer or smaller repetitions");
        }
        try {
            RegexComplexityCheck.checkCaseFolding(regex);
            Pattern pattern = Pattern.compile(regex, flags);
            if (pattern.groupCount() > GROUPS_MAX) {
                throw new IllegalArgumentException("a regular expression can have " + GROUPS_MAX
                        + " groups that capture; write (?:…) for the others");
            }
            return pattern;
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** @throws SynapException INVALID_ARGUMENT if a match could take too long */
    public Matcher matcher(Pattern pattern, String text) {
        checkWork(text.length());
        return pattern.matcher(text);
    }

    private void checkWork(long characters) {
        if (Math.max(totalSize, CHAR_COST_MIN) * characters > WORK_MAX) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "the regular expressions of the query take too long for a line; use simpler ones, or filter the"
                            + " lines first");
        }
    }

    /** Returns a predicate that matches the entire text. A dot also matches line terminators. */
    public Predicate<String> fullMatchPredicate(String regex) {
        if (regex.equals(".*") || regex.equals(".+")) {
            return regex.equals(".*") ? _ -> true : text -> !text.isEmpty();
        }
        List<String> literals = literalAlternatives(regex);
        if (!literals.isEmpty()) {
            return Set.copyOf(literals)::contains;
        }
        Pattern pattern = compile(regex, Pattern.DOTALL);
        return text -> matcher(pattern, text).matches();
    }

    /** Returns a predicate that finds a match anywhere in the text. */
    public Predicate<String> partialMatchPredicate(String regex) {
        List<String> literals = literalAlternatives(regex);
        if (!literals.isEmpty() && literals.size() <= LITERALS_MAX) {
            return text -> literals.stream().anyMatch(text::contains);
        }
        Pattern pattern = compile(regex);
        Predicate<String> regexMatch = text -> matcher(pattern, text).find();
        // A fast path for the case-insensitive literal searches that Grafana sends.
        List<String> caseInsensitiveLiterals =
                regex.startsWith("(?i)") && isAscii(regex) ? literalAlternatives(regex.substring(4)) : List.of();
        if (caseInsensitiveLiterals.size() == 1) {
            String literal = caseInsensitiveLiterals.getFirst().toLowerCase(Locale.ROOT);
            return text -> isAscii(text) ? text.toLowerCase(Locale.ROOT).contains(literal) : regexMatch.test(text);
        }
        return regexMatch;
    }

    /**
     * Returns the literals of an alternation such as {@code a|b\.c}, or an empty list if the regex uses other
     * operators.
     */
    public static List<String> literalAlternatives(String regex) {
        List<String> literals = new ArrayList<>();
        StringBuilder literal = new StringBuilder();
        int index = 0;
        while (index < regex.length()) {
            char character = regex.charAt(index++);
            if (character == '|') {
                literals.add(literal.toString());
                literal.setLength(0);
            } else if (character == '\\'
                    && index < regex.length()
                    && (METACHARACTERS + "-/").indexOf(regex.charAt(index)) >= 0) {
                literal.append(regex.charAt(index++));
            } else if (METACHARACTERS.indexOf(character) >= 0) {
                return List.of();
            } else {
                literal.append(character);
            }
        }
        literals.add(literal.toString());
        return literals;
    }

    /** Returns the number of matches. As in Go, an empty match directly after another one does not count. */
    public long forEachMatch(Pattern pattern, String text, Consumer<Matcher> action) {
        Matcher matcher = pattern.matcher(new MeteredText(text));
        long count = 0;
        int end = -1;
        while (matcher.find()) {
            if (matcher.end() > end) {
                action.accept(matcher);
                count++;
            }
            end = matcher.end();
        }
        return count;
    }

    private static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > 127) {
                return false;
            }
        }
        return true;
    }

    /** Enforces the work limit on character reads. One search is linear, but finding all matches can be quadratic. */
    private final class MeteredText implements CharSequence {
        private final String text;
        private long reads;

        MeteredText(String text) {
            this.text = text;
        }

        @Override
        public char charAt(int index) {
            checkWork(++reads);
            return text.charAt(index);
        }

        @Override
        public int length() {
            return text.length();
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return text.subSequence(start, end);
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
