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

/** Rules, with their phrases by first word: matching does not take longer with rules about other words. Immutable. */
final class ClassificationRuleSet {
    static final String BUILT_IN_TEXT = ClasspathResources.text(ClassificationRuleSet.class, "rules.yaml");
    static final ClassificationRuleSet BUILT_IN =
            new ClassificationRuleSet(ClassificationRuleParser.read(BUILT_IN_TEXT));

    /**
     * A rule that applies to an entry.
     *
     * @param share of the line in which it matches
     */
    record Match(ClassificationRule rule, String words, double share) {
        double weight() {
            return rule.weight() * share;
        }
    }

    private enum Role {
        ANY,
        WITH,
        UNLESS
    }

    private record Use(int rule, Role role, ClassificationPhrase phrase) {}

    private final List<ClassificationRule> rules;
    private final Map<String, List<Use>> uses = new HashMap<>();

    private ClassificationRuleSet(List<ClassificationRule> rules) {
        this.rules = rules;
        for (int i = 0; i < rules.size(); i++) {
            add(i, Role.ANY, rules.get(i).any());
            add(i, Role.WITH, rules.get(i).with());
            add(i, Role.UNLESS, rules.get(i).unless());
        }
    }

    private void add(int rule, Role role, List<ClassificationPhrase> phrases) {
        for (ClassificationPhrase each : phrases) {
            uses.computeIfAbsent(each.head().getFirst(), _ -> new ArrayList<>()).add(new Use(rule, role, each));
        }
    }

    /** These rules first, and then the built-in ones with other ids. */
    static ClassificationRuleSet with(List<ClassificationRule> own) {
        if (own.isEmpty()) {
            return BUILT_IN;
        }
        Map<String, ClassificationRule> all = new LinkedHashMap<>();
        Stream.concat(own.stream(), BUILT_IN.rules.stream()).forEach(each -> all.putIfAbsent(each.id(), each));
        return new ClassificationRuleSet(
                all.values().stream().filter(ClassificationRule::enabled).toList());
    }

    List<ClassificationRule> rules() {
        return rules;
    }

    /** The best match of each rule that applies, in the order of the rules. */
    List<Match> match(List<LogEntryExcerpt> passages) {
        Map<Integer, Match> matches = new TreeMap<>();
        BitSet accompanied = new BitSet();
        BitSet excluded = new BitSet();
        for (LogEntryExcerpt passage : passages) {
            NormalizedWords words = passage.words();
            for (int at = 0; at < words.count(); at++) {
                for (Use use : startingAt(words, at)) {
                    int end = use.phrase().end(words, at);
                    if (end < 0) {
                        continue;
                    }
                    switch (use.role()) {
                        case WITH -> accompanied.set(use.rule());
                        case UNLESS -> excluded.set(use.rule());
                        case ANY ->
                            matches.merge(
                                    use.rule(),
                                    new Match(rules.get(use.rule()), words.original(at, end), passage.share()),
                                    (first, later) -> later.share() > first.share() ? later : first);
                    }
                }
            }
        }
        matches.keySet()
                .removeIf(rule -> excluded.get(rule) || !(rules.get(rule).with().isEmpty() || accompanied.get(rule)));
        return List.copyOf(matches.values());
    }

    private List<Use> startingAt(NormalizedWords words, int at) {
        List<Use> exact = uses.getOrDefault(words.get(at), List.of());
        List<Use> byStatus = uses.get(words.statusClass(at));
        return byStatus == null
                ? exact
                : Stream.concat(exact.stream(), byStatus.stream()).toList();
    }
}
