package io.synap.logs.analysis.knowledge;

import io.synap.extension.text.TextTruncation;
import io.synap.logs.analysis.knowledge.KnowledgeSuggester.Reason;
import io.synap.logs.query.semantic.LogMessageTerms;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Scores knowledge base entries against a log pattern or a text. From strongest to weakest, an entry matches by pattern
 * id, by message template, or by shared words or meaning. An entry's score does not depend on other entries. Immutable.
 */
final class KnowledgeMatcher {
    /** The minimum score of a relevant entry. */
    private static final double RELEVANCE_MIN = 0.35;
    /** The higher minimum for non-error patterns, which often share words with related errors. */
    private static final double ROUTINE_RELEVANCE_MIN = 0.65;

    private static final double PATTERN_SCORE = 0.95;
    private static final double TEMPLATE_SCORE = 0.9;
    /** The maximum score of a lexical or semantic match. */
    private static final double TEXT_SCORE_MAX = 0.85;
    /** The largest fraction of the distance to 1 or 0 by which votes can move a score. */
    private static final double FEEDBACK_MAX = 0.5;
    /** Smooths the feedback with this many neutral pseudo-votes. */
    private static final int VOTES_PRIOR = 3;

    private static final String VARIABLE = "<*>";
    /** Templates and synonym queries with fewer words are too unspecific to match. */
    private static final int WORDS_MIN = 2;

    private static final int VECTOR_CHARS_MAX = 300;

    private final Set<String> patternIds;
    private final List<String> texts;
    private final List<LogMessageTerms> queryTerms;
    private final String line;
    private final double relevanceMin;

    /**
     * @param texts messages, templates or questions about one problem
     * @param line an example line of the pattern, or empty; used only for template matching, because its header
     *     adds unrelated words
     */
    KnowledgeMatcher(Set<String> patternIds, List<String> texts, String line, boolean isRoutine) {
        this.line = normalizeWhitespace(TextTruncation.truncate(line, KnowledgeContent.MESSAGE_CHARS_MAX));
        relevanceMin = isRoutine ? ROUTINE_RELEVANCE_MIN : RELEVANCE_MIN;
        this.patternIds = patternIds;
        this.texts = texts.stream()
                .map(text -> normalizeWhitespace(TextTruncation.truncate(text, KnowledgeContent.MESSAGE_CHARS_MAX)))
                // Also match the first line alone, which is the most informative part of a stack trace.
                .flatMap(text -> Stream.concat(Stream.of(text), text.lines().limit(1)))
                .filter(text -> !text.isEmpty())
                .distinct()
                .toList();
        queryTerms = this.texts.stream().map(LogMessageTerms::new).toList();
    }

    private static String normalizeWhitespace(String text) {
        return text.strip()
                .lines()
                .map(line -> line.strip().replaceAll("\\s+", " "))
                .collect(Collectors.joining("\n"));
    }

    /** The text to embed for an entry. */
    static String embeddingText(KnowledgeContent entry) {
        String message = entry.template().isBlank() ? entry.example() : entry.template();
        return TextTruncation.truncate(LogMessageTerms.plain(entry.title() + " " + message), VECTOR_CHARS_MAX);
    }

    /** The query's texts to embed. */
    List<String> embeddingTexts() {
        return queryTerms.stream()
                .map(LogMessageTerms::plain)
                .filter(text -> !text.isEmpty())
                .toList();
    }

    Optional<String> firstMatchingPatternId(List<String> ids) {
        return ids.stream().filter(patternIds::contains).findFirst();
    }

    /**
     * Returns the reasons why an entry matches, strongest first, or none if it is irrelevant.
     *
     * @param similarity the embedding model's similarity from 0 to 1, or 0 without a model
     */
    List<Reason> reasons(KnowledgeContent entry, double similarity) {
        List<Reason> reasons = new ArrayList<>();
        firstMatchingPatternId(entry.patternIds())
                .ifPresent(id -> reasons.add(new Reason("pattern", PATTERN_SCORE, id)));
        if (sharesTemplate(line, entry) || texts.stream().anyMatch(text -> sharesTemplate(text, entry))) {
            reasons.add(new Reason("template", TEMPLATE_SCORE, "the message has the same form"));
        }
        List<LogMessageTerms> parts = Stream.of(entry.title(), entry.template(), entry.example())
                .map(LogMessageTerms::new)
                .toList();
        LogMessageTerms entryTerms = new LogMessageTerms(String.join(
                " ", entry.title(), entry.template(), entry.example(), entry.cause(), String.join(" ", entry.tags())));
        Reason bestWordMatch = new Reason("words", 0, "");
        double synonymScore = 0;
        for (LogMessageTerms query : queryTerms) {
            LogMessageTerms.Overlap queryCoverage = query.overlapWith(entryTerms);
            for (LogMessageTerms part : parts) {
                LogMessageTerms.Overlap partCoverage = part.overlapWith(query);
                // Use the geometric mean of the word overlap in both directions. literal() counts identical words, and
                // similar() also synonyms.
                double exactWordScore = TEXT_SCORE_MAX * Math.sqrt(queryCoverage.literal() * partCoverage.literal());
                if (exactWordScore > bestWordMatch.score()) {
                    bestWordMatch =
                            new Reason("words", exactWordScore, String.join(", ", query.sharedWith(entryTerms)));
                }
                if (query.size() >= WORDS_MIN) {
                    synonymScore = Math.max(
                            synonymScore, TEXT_SCORE_MAX * Math.sqrt(queryCoverage.similar() * partCoverage.similar()));
                }
            }
        }
        reasons.add(bestWordMatch);
        // Report the better of the model and synonym scores. The temporary Reason rounds the synonym score like the
        // word score.
        if (TEXT_SCORE_MAX * similarity > synonymScore) {
            reasons.add(new Reason("meaning", TEXT_SCORE_MAX * similarity, "the model finds the texts similar"));
        } else if (new Reason("", synonymScore, "").score() > bestWordMatch.score()) {
            reasons.add(new Reason("meaning", synonymScore, "the texts have words of similar meaning"));
        }
        return reasons.stream()
                .filter(reason -> reason.score() >= relevanceMin)
                .sorted(Comparator.comparingDouble(Reason::score).reversed())
                .toList();
    }

    /** A related entry's score adjustment from votes. It can be negative. */
    static double feedback(double relevance, long helpful, long unhelpful) {
        double shift = FEEDBACK_MAX * (helpful - unhelpful) / (helpful + unhelpful + VOTES_PRIOR);
        return shift * (shift > 0 ? 1 - relevance : relevance);
    }

    /**
     * Whether the text matches the entry's template, or is itself a template that matches the entry's template or
     * example. The latter occurs when a pattern has gained wildcards since the entry was written; it must retain at
     * least half as many words.
     */
    private static boolean sharesTemplate(String text, KnowledgeContent entry) {
        String template = normalizeWhitespace(entry.template());
        return (matchesTemplate(template, text) && new LogMessageTerms(template).size() >= WORDS_MIN)
                || (text.contains(VARIABLE)
                        && Stream.of(template, normalizeWhitespace(entry.example()))
                                .anyMatch(entryText -> matchesTemplate(text, entryText)
                                        && new LogMessageTerms(text).size()
                                                >= Math.max(WORDS_MIN, new LogMessageTerms(entryText).size() / 2.0)));
    }

    /** A single-line template must match within one line, not across a stack trace. */
    private static boolean matchesTemplate(String template, String text) {
        return (template.contains("\n") ? Stream.of(text) : text.lines()).anyMatch(part -> hasInOrder(template, part));
    }

    /** Whether the text contains the template's constant parts in order. Leading and trailing text is allowed. */
    private static boolean hasInOrder(String template, String text) {
        int from = 0;
        for (String constant : template.split("<\\*>", -1)) {
            int index = text.indexOf(constant, from);
            if (index < 0) {
                return false;
            }
            from = index + constant.length();
        }
        return true;
    }
}
