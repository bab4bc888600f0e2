package io.synap.logs.analysis.classify;

import io.synap.extension.text.ClasspathResources;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A set of rules with phrases indexed by first word, so that unrelated rules do not slow down matching. Immutable. */
final class ClassificationRuleSet {
    static final String BUILT_IN_TEXT = ClasspathResources.text(ClassificationRuleSet.class, "rules.yaml");
    static final ClassificationRuleSet BUILT_IN =
            new ClassificationRuleSet(ClassificationRuleParser.read(BUILT_IN_TEXT));

    /**
     * A rule that matches an entry.
     *
     * @param weightFactor the weight factor of the matching excerpt
     */
    record Match(ClassificationRule rule, String words, double weightFactor) {
        double weight() {
            return rule.weight() * weightFactor;
        }
    }

    private enum Role {
        ANY,
        WITH,
        UNLESS
    }

    private record PhraseRef(int rule, Role role, ClassificationPhrase phrase) {}

    private final List<ClassificationRule> rules;
    private final Map<String, List<PhraseRef>> phrasesByFirstWord = new HashMap<>();

    private ClassificationRuleSet(List<ClassificationRule> rules) {
        this.rules = rules;
        for (int i = 0; i < rules.size(); i++) {
            add(i, Role.ANY, rules.get(i).any());
            add(i, Role.WITH, rules.get(i).with());
            add(i, Role.UNLESS, rules.get(i).unless());
        }
    }

    private void add(int rule, Role role, List<ClassificationPhrase> phrases) {
        for (ClassificationPhrase phrase : phrases) {
            phrasesByFirstWord
                    .computeIfAbsent(phrase.head().getFirst(), _ -> new ArrayList<>())
                    .add(new PhraseRef(rule, role, phrase));
        }
    }

    /** Combines project rules with the built-in rules. A project rule overrides the built-in rule with the same id. */
    static ClassificationRuleSet withBuiltIns(List<ClassificationRule> projectRules) {
        if (projectRules.isEmpty()) {
            return BUILT_IN;
        }
        Map<String, ClassificationRule> rulesById = new LinkedHashMap<>();
        Stream.concat(projectRules.stream(), BUILT_IN.rules.stream())
                .forEach(rule -> rulesById.putIfAbsent(rule.id(), rule));
        return new ClassificationRuleSet(
                rulesById.values().stream().filter(ClassificationRule::enabled).toList());
    }

    List<ClassificationRule> rules() {
        return rules;
    }

    /** The best match of each rule that applies, in the order of the rules. */
    List<Match> match(List<LogEntryExcerpt> excerpts) {
        Map<Integer, Match> matches = new TreeMap<>();
        BitSet withMatched = new BitSet();
        BitSet excluded = new BitSet();
        for (LogEntryExcerpt excerpt : excerpts) {
            NormalizedWords words = excerpt.words();
            for (int index = 0; index < words.count(); index++) {
                for (PhraseRef ref : startingAt(words, index)) {
                    int end = ref.phrase().matchEnd(words, index);
                    if (end < 0) {
                        continue;
                    }
                    switch (ref.role()) {
                        case WITH -> withMatched.set(ref.rule());
                        case UNLESS -> excluded.set(ref.rule());
                        case ANY ->
                            matches.merge(
                                    ref.rule(),
                                    new Match(
                                            rules.get(ref.rule()), words.original(index, end), excerpt.weightFactor()),
                                    (first, later) -> later.weightFactor() > first.weightFactor() ? later : first);
                    }
                }
            }
        }
        matches.keySet()
                .removeIf(rule -> excluded.get(rule) || !(rules.get(rule).with().isEmpty() || withMatched.get(rule)));
        return List.copyOf(matches.values());
    }

    private List<PhraseRef> startingAt(NormalizedWords words, int index) {
        List<PhraseRef> exact = phrasesByFirstWord.getOrDefault(words.get(index), List.of());
        List<PhraseRef> byStatus = phrasesByFirstWord.get(words.statusClass(index));
        return byStatus == null
                ? exact
                : Stream.concat(exact.stream(), byStatus.stream()).toList();
    }
}
