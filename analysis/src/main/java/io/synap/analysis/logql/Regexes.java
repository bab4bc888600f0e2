package io.synap.analysis.logql;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Compiles the regular expressions of one request, and limits their size together. RE2/J matches in linear time, but it writes
 * out repetitions such as <code>(a{1000}){1000}</code> without a limit. Every method throws IllegalArgumentException for an
 * expression that is invalid or too large. Confined to one thread; what it makes is thread-safe.
 */
public final class Regexes {
    /** A character counts one. An operator counts more, because RE2/J follows a chain of them by recursion. */
    static final int SIZE_MAX = 10_000;

    private static final int OPERATOR_SIZE = 4;
    private static final int DEPTH_MAX = 64;
    private static final int WORDS_MAX = 16;
    private static final String SPECIAL = "\\.+*?()|[]{}^$";
    private static final Pattern REPETITION = Pattern.compile("\\{(\\d{1,9})(,(\\d{0,9}))?\\}");
    private static final Pattern REFERENCE = Pattern.compile("\\$(\\$|\\w+|\\{\\w+\\})");

    private long size;

    public Pattern compile(String regex) {
        return compile(regex, 0);
    }

    Pattern compile(String regex, int flags) {
        size += size(regex);
        if (size > SIZE_MAX) {
            throw new IllegalArgumentException("the regular expression is too large; use fewer or smaller repetitions");
        }
        try {
            return Pattern.compile(regex, flags);
        } catch (PatternSyntaxException invalid) {
            throw new IllegalArgumentException(invalid.getMessage(), invalid);
        }
    }

    /** Tests whether all of a text matches. A dot matches the end of a line too. */
    Predicate<String> whole(String regex) {
        if (regex.equals(".*") || regex.equals(".+")) {
            return regex.equals(".*") ? _ -> true : text -> !text.isEmpty();
        }
        List<String> words = words(regex);
        return words.isEmpty() ? compile(regex, Pattern.DOTALL)::matches : Set.copyOf(words)::contains;
    }

    /** Tests whether a part of a text matches. */
    Predicate<String> part(String regex) {
        List<String> words = words(regex);
        if (!words.isEmpty() && words.size() <= WORDS_MAX) {
            return text -> words.stream().anyMatch(text::contains);
        }
        Pattern pattern = compile(regex);
        Predicate<String> general = text -> pattern.matcher(text).find();
        // Grafana asks in this way for a text in any case.
        List<String> folded = regex.startsWith("(?i)") && isAscii(regex) ? words(regex.substring(4)) : List.of();
        if (folded.size() == 1) {
            String word = folded.getFirst().toLowerCase(Locale.ROOT);
            return text -> isAscii(text) ? text.toLowerCase(Locale.ROOT).contains(word) : general.test(text);
        }
        return general;
    }

    /** The alternatives of an expression such as {@code a|b\.c}; none if it has other operators. */
    static List<String> words(String regex) {
        List<String> words = new ArrayList<>();
        StringBuilder word = new StringBuilder();
        int next = 0;
        while (next < regex.length()) {
            char each = regex.charAt(next++);
            if (each == '|') {
                words.add(word.toString());
                word.setLength(0);
            } else if (each == '\\' && next < regex.length() && (SPECIAL + "-/").indexOf(regex.charAt(next)) >= 0) {
                word.append(regex.charAt(next++));
            } else if (SPECIAL.indexOf(each) >= 0) {
                return List.of();
            } else {
                word.append(each);
            }
        }
        words.add(word.toString());
        return words;
    }

    /** Returns the number of matches. As in Go, an empty match directly after another one does not count. */
    static long forEachMatch(Pattern pattern, String text, Consumer<Matcher> action) {
        Matcher matcher = pattern.matcher(text);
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

    /** Puts the groups of a match in place of $1, $name and ${name}. An unknown group is empty, and $$ is a dollar sign. */
    static String expand(String replacement, Matcher match) {
        StringBuilder text = new StringBuilder();
        Matcher reference = REFERENCE.matcher(replacement);
        int next = 0;
        while (reference.find()) {
            String name = reference.group().substring(1).replace("{", "").replace("}", "");
            int group = name.matches("[0-9]{1,4}")
                    ? Integer.parseInt(name)
                    : match.pattern().namedGroups().getOrDefault(name, Integer.MAX_VALUE);
            String value = name.equals("$") ? name : group <= match.groupCount() ? match.group(group) : null;
            Template.checkLength(text.append(replacement, next, reference.start())
                    .append(value == null ? "" : value)
                    .length());
            next = reference.end();
        }
        return text.append(replacement, next, replacement.length()).toString();
    }

    private static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > 127) {
                return false;
            }
        }
        return true;
    }

    /** An upper estimate of the compiled size. It stops counting above the limit. */
    private static long size(String regex) {
        Deque<Long> groupStarts = new ArrayDeque<>();
        long size = 0;
        long operand = 0;
        int next = 0;
        while (next < regex.length() && size <= SIZE_MAX) {
            char each = regex.charAt(next);
            int end = itemEnd(regex, next);
            long added = "()|*+?^$".indexOf(each) >= 0 || regex.startsWith("\\b", next) || regex.startsWith("\\B", next)
                    ? OPERATOR_SIZE
                    : 1;
            var repetition =
                    REPETITION.matcher(each == '{' ? regex.substring(next, Math.min(regex.length(), next + 22)) : "");
            if (repetition.lookingAt()) {
                long least = Long.parseLong(repetition.group(1));
                String upper = repetition.group(3);
                long most =
                        upper == null ? least : upper.isEmpty() ? least + 1 : Math.max(least, Long.parseLong(upper));
                added = operand * Math.max(0, most - 1) + (most - least) * OPERATOR_SIZE;
                operand += added;
                end = next + repetition.end();
            } else if (each == '(' && end == next + 1) {
                groupStarts.push(size);
            } else if (each == ')' && !groupStarts.isEmpty()) {
                operand = size + added - groupStarts.pop();
            } else if ("(*+?".indexOf(each) >= 0 || regex.startsWith("\\Q", next)) {
                // A repetition after flags or an empty quotation applies to what is before them.
                added = Math.max(added, end - next);
                operand += added;
            } else {
                operand = added;
            }
            size += groupStarts.size() > DEPTH_MAX ? SIZE_MAX : added;
            next = end;
        }
        return size;
    }

    /** The end of the character, escape, class or setting of flags that starts here. */
    private static int itemEnd(String regex, int start) {
        if (regex.startsWith("\\Q", start)) {
            int end = regex.indexOf("\\E", start);
            return end < 0 ? regex.length() : end + 2;
        }
        if (regex.startsWith("\\x{", start)) {
            return Math.max(start + 2, regex.indexOf('}', start) + 1);
        }
        if (regex.startsWith("(?", start)) {
            int end = start + 2;
            while (end < regex.length() && "imsU-".indexOf(regex.charAt(end)) >= 0) {
                end++;
            }
            return regex.startsWith(")", end) ? end + 1 : start + 1;
        }
        if (regex.charAt(start) != '[') {
            return start + (regex.charAt(start) == '\\' ? 2 : 1);
        }
        int first = start + (regex.startsWith("[^", start) ? 2 : 1);
        int next = first;
        while (next < regex.length() && (next == first || regex.charAt(next) != ']')) {
            int nameEnd = regex.startsWith("[:", next) ? regex.indexOf(":]", next) : -1;
            next = nameEnd >= 0 ? nameEnd + 2 : next + (regex.charAt(next) == '\\' ? 2 : 1);
        }
        return next + 1;
    }
}
