package io.synap.logs.query.index;

import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.descriptor.LogSearchDescriptors;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.query.records.ExceptionAttributes;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the text of a search: words, phrases in quotes, {@code *} at either end, {@code field:value}, and AND, OR, NOT or a
 * minus sign with parentheses. Confined to one thread.
 */
final class SearchQueryParser {
    private static final int CHARS_MAX = (int) LogSearchDescriptors.Q.max();
    private static final int TERMS_MAX = 64;
    private static final int DEPTH_MAX = 16;

    /** A colon in a time, a URL, an IPv6 address or after the name of a class starts no value. */
    private static final Pattern FIELD = Pattern.compile(
            "(?![0-9a-f]{1,4}:[0-9a-f]{0,4}:)([a-z_]+|attributes\\.[^\\s:()\"]+):(>=|<=|>|<)?(?!//)(?=[^\\s\\\\:)])");

    /** An option such as --force, a negative number and an arrow are words. */
    private static final Pattern NO_OPERATOR = Pattern.compile("-[->]|-(\\d+(\\.\\d+)?)?(\\s|\\)|$)");

    private static final Map<String, String> COMPARISONS = Map.of(">=", "gte", "<=", "lte", ">", "gt", "<", "lt");

    /** A text with the stars at its ends. */
    private record Term(String text, boolean openStart, boolean openEnd) {}

    private final String text;
    private final SearchFilterCompiler filters;
    private int at;
    private int terms;

    private SearchQueryParser(String text, SearchFilterCompiler filters) {
        this.text = text;
        this.filters = filters;
    }

    /** @throws SynapException INVALID_ARGUMENT, with the position */
    static SearchPredicate parse(String text, SearchFilterCompiler filters) {
        if (text.length() > CHARS_MAX) {
            throw ExtensionRequest.invalid("q has at most " + CHARS_MAX + " characters");
        }
        if (text.isBlank() || text.strip().equals("*")) {
            return new SearchPredicate.All(List.of());
        }
        SearchQueryParser query = new SearchQueryParser(text, filters);
        SearchPredicate all = query.alternatives(0);
        if (query.at < text.length()) {
            throw query.error(query.at, "this parenthesis closes nothing");
        }
        return all;
    }

    private SearchPredicate alternatives(int depth) {
        List<SearchPredicate> parts = new ArrayList<>();
        do {
            parts.add(sequence(depth));
        } while (takes("OR"));
        return parts.size() == 1 ? parts.getFirst() : SearchPredicate.any(parts);
    }

    private SearchPredicate sequence(int depth) {
        List<SearchPredicate> parts = new ArrayList<>();
        do {
            parts.add(single(depth));
        } while (takes("AND") || !(isAtEnd() || isAt("OR")));
        return parts.size() == 1 ? parts.getFirst() : new SearchPredicate.All(parts);
    }

    private SearchPredicate single(int depth) {
        if (isAtEnd() || isAt("OR") || isAt("AND")) {
            throw error(at, "a word or a phrase is missing");
        }
        int start = at;
        if (depth > DEPTH_MAX || ++terms > TERMS_MAX) {
            throw error(start, "a query has at most " + TERMS_MAX + " parts, nested " + DEPTH_MAX + " deep");
        }
        if (takes("NOT") || takesMinus()) {
            return new SearchPredicate.Not(single(depth + 1));
        }
        if (takes('(')) {
            SearchPredicate inner = alternatives(depth + 1);
            if (!takes(')')) {
                throw error(start, "this parenthesis is not closed");
            }
            return inner;
        }
        Matcher field = FIELD.matcher(text).region(at, text.length());
        if (!field.lookingAt()) {
            return phrase(term(), start);
        }
        at = field.end();
        if (text.charAt(at) == '(') {
            throw error(at, "a field takes one value; write (level:warn OR level:error)");
        }
        return field(field.group(1), field.group(2), term(), start);
    }

    private boolean takesMinus() {
        return !NO_OPERATOR.matcher(text).region(at, text.length()).lookingAt() && takes('-');
    }

    private SearchPredicate phrase(Term term, int start) {
        Optional<PhrasePredicate> words = PhrasePredicate.of(term.text(), term.openStart(), term.openEnd());
        if (term.text().isEmpty()) {
            throw error(start, "a word or a phrase is missing");
        }
        // The index has no punctuation.
        return words.isPresent()
                ? words.get()
                : new SearchPredicate.Unindexed(
                        record -> ExceptionAttributes.withBody(record.entry()).contains(term.text()));
    }

    private SearchPredicate field(String name, @Nullable String comparison, Term value, int start) {
        if (!LogRecordQuery.FIELDS.has(name)) {
            throw error(
                    start,
                    "'" + name + "' is no field; write attributes." + name
                            + " for an attribute, or put the text in quotes");
        }
        if (comparison == null && (name.equals("body") || name.equals("message"))) {
            SearchPredicate words = phrase(value, start);
            Predicate<Found> inField = record -> {
                ParsedLogEntry entry = record.entry();
                List<String> texts = name.equals("body") ? IndexTokenizer.linesOf(entry) : List.of(entry.message());
                return texts.stream()
                        .anyMatch(each -> words instanceof PhrasePredicate phrase
                                ? phrase.isIn(each)
                                : each.contains(value.text()));
            };
            return new SearchPredicate.All(
                    List.of(PhrasePredicate.hint(value.text()), new SearchPredicate.Unindexed(inField)));
        }
        String operator = comparison == null ? "eq" : COMPARISONS.getOrDefault(comparison, "");
        String argument = value.text();
        if (comparison == null && (value.openStart() || value.openEnd())) {
            operator = argument.isEmpty() ? "isnotnull" : "like";
            argument = argument.isEmpty()
                    ? ""
                    : (value.openStart() ? "%" : "")
                            + argument.replaceAll("[%_\\\\]", "\\\\$0")
                            + (value.openEnd() ? "%" : "");
        }
        try {
            return filters.of(name, operator, TextNode.valueOf(argument));
        } catch (SynapException refused) {
            throw error(start, String.valueOf(refused.getMessage()));
        }
    }

    private Term term() {
        boolean openStart = takes('*');
        int start = at;
        if (takes('"')) {
            StringBuilder quoted = new StringBuilder();
            while (!takes('"')) {
                at += text.startsWith("\\\"", at) || text.startsWith("\\\\", at) ? 1 : 0;
                if (at >= text.length()) {
                    throw error(start, "this quotation mark is not closed");
                }
                quoted.append(text.charAt(at++));
            }
            return new Term(quoted.toString(), openStart, takes('*'));
        }
        // Parentheses that a word opens are part of it, as in run(Main.java:17).
        for (int open = 0; at < text.length() && !Character.isWhitespace(text.charAt(at)); at++) {
            open += text.charAt(at) == '(' ? 1 : text.charAt(at) == ')' ? -1 : 0;
            if (open < 0) {
                break;
            }
        }
        String word = text.substring(start, at);
        int star = word.indexOf('*');
        if (star >= 0 && star < word.length() - 1) {
            throw error(start + star, "a star can only be at the start or the end of a word");
        }
        return new Term(star < 0 ? word : word.substring(0, star), openStart, star >= 0);
    }

    private boolean isAtEnd() {
        while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
            at++;
        }
        return at == text.length() || text.charAt(at) == ')';
    }

    private boolean isAt(String operator) {
        if (isAtEnd() || !text.startsWith(operator, at)) {
            return false;
        }
        int end = at + operator.length();
        return end == text.length()
                || Character.isWhitespace(text.charAt(end))
                || "()\"".indexOf(text.charAt(end)) >= 0;
    }

    private boolean takes(String operator) {
        boolean isThere = isAt(operator);
        at += isThere ? operator.length() : 0;
        return isThere;
    }

    private boolean takes(char wanted) {
        boolean isThere = at < text.length() && text.charAt(at) == wanted;
        at += isThere ? 1 : 0;
        return isThere;
    }

    private SynapException error(int index, String message) {
        return ExtensionRequest.invalid("q, position " + (text.codePointCount(0, index) + 1) + ": " + message);
    }
}
