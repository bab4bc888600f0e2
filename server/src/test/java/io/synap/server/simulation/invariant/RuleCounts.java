package io.synap.server.simulation.invariant;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** How often the runs of one JVM have depended on each {@link SafetyRule}. Confined to the simulator's carrier thread. */
public final class RuleCounts {
    private final Map<SafetyRule, Integer> counts = new EnumMap<>(SafetyRule.class);

    /** Records that a check has passed, which would have failed without the rule. */
    public void count(SafetyRule rule) {
        counts.merge(rule, 1, Integer::sum);
    }

    public void countIf(SafetyRule rule, boolean hasDepended) {
        if (hasDepended) {
            count(rule);
        }
    }

    public List<SafetyRule> unused() {
        return Arrays.stream(SafetyRule.values())
                .filter(rule -> !counts.containsKey(rule))
                .toList();
    }

    /** Returns a line for each rule. */
    public List<String> describe() {
        return Arrays.stream(SafetyRule.values())
                .map(rule -> "%6d %s".formatted(counts.getOrDefault(rule, 0), rule))
                .toList();
    }
}
