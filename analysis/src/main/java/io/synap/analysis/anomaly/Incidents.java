package io.synap.analysis.anomaly;

import io.synap.analysis.anomaly.Finding.Kind;
import java.util.List;

/** Reports a change of frequency once: for the source if all its patterns have changed, and otherwise for the pattern. Stateless. */
final class Incidents {
    private Incidents() {}

    static List<Finding> withoutRepeats(List<Finding> all) {
        List<Finding> ofSources = all.stream()
                .filter(each -> each.patternId() == null)
                .filter(source ->
                        all.stream().noneMatch(each -> isPart(each, source) && excess(each) / excess(source) >= 0.5))
                .toList();
        return all.stream()
                .filter(each -> each.patternId() == null
                        ? ofSources.contains(each)
                        : ofSources.stream()
                                .noneMatch(source -> isPart(each, source) && change(each) < change(source) + 1))
                .toList();
    }

    private static boolean isPart(Finding pattern, Finding source) {
        return pattern.patternId() != null
                && pattern.kind() == Kind.FREQUENCY
                && source.kind() == Kind.FREQUENCY
                && pattern.overlaps(source.fromMs(), source.toMs())
                && (pattern.source() == null || pattern.source().equals(source.source()))
                && excess(pattern) * excess(source) > 0;
    }

    private static double excess(Finding finding) {
        return finding.observed() - finding.expected();
    }

    private static double change(Finding finding) {
        return Math.abs(Math.log((finding.observed() + 0.5) / (finding.expected() + 0.5)));
    }
}
