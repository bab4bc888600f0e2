package io.synap.logs.analysis.anomaly;

import io.synap.logs.analysis.anomaly.AnomalyFinding.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Reports an incident once, even if several patterns and detectors show it. Stateless. */
final class AnomalyDeduplicator {
    static final int RELATED_MAX = 100;

    private record Group(Kind kind, boolean rises, long window) {}

    private AnomalyDeduplicator() {}

    /** A change of frequency belongs to the source if all its patterns have changed, and otherwise to the pattern. */
    static List<AnomalyFinding> withoutRepeats(List<AnomalyFinding> all) {
        List<AnomalyFinding> ofPatterns =
                all.stream().filter(each -> each.patternId() != null).toList();
        List<AnomalyFinding> ofSources = all.stream()
                .filter(each -> each.patternId() == null)
                .filter(source -> ofPatterns.stream()
                        .noneMatch(each -> isPart(each, source) && excess(each) / excess(source) >= 0.5))
                .toList();
        List<AnomalyFinding> kept = new ArrayList<>(ofSources);
        ofPatterns.stream()
                .filter(each -> ofSources.stream()
                        .noneMatch(source -> isPart(each, source) && change(each) < change(source) + 1))
                .forEach(kept::add);
        return kept;
    }

    private static boolean isPart(AnomalyFinding pattern, AnomalyFinding source) {
        return pattern.kind() == Kind.FREQUENCY
                && source.kind() == Kind.FREQUENCY
                && pattern.overlaps(source.fromMs(), source.toMs())
                && (pattern.source() == null || pattern.source().equals(source.source()))
                && excess(pattern) * excess(source) > 0;
    }

    private static double excess(AnomalyFinding finding) {
        return finding.observed() - finding.expected();
    }

    private static double change(AnomalyFinding finding) {
        return Math.abs(Math.log((finding.observed() + 0.5) / (finding.expected() + 0.5)));
    }

    /** The further findings, without the changes of frequency that the known ones explain. */
    static List<AnomalyFinding> besides(List<AnomalyFinding> known, List<AnomalyFinding> further) {
        Map<String, List<AnomalyFinding>> byPattern =
                known.stream().collect(Collectors.groupingBy(each -> Objects.requireNonNullElse(each.patternId(), "")));
        List<AnomalyFinding> ofSources = byPattern.getOrDefault("", List.of());
        return further.stream()
                .filter(each -> each.kind() != Kind.FREQUENCY
                        || (each.patternId() == null
                                ? known.stream()
                                        .noneMatch(other -> other.kind() != Kind.NEW_PATTERN
                                                && other.overlaps(each.fromMs(), each.toMs()))
                                : !isCovered(each, byPattern.getOrDefault(each.patternId(), List.of()))
                                        && !isCovered(each, ofSources)))
                .toList();
    }

    private static boolean isCovered(AnomalyFinding finding, List<AnomalyFinding> known) {
        return known.stream()
                .filter(each -> each.patternId() != null
                        || finding.source() == null
                        || finding.source().equals(each.source()))
                // A single first record does not explain the burst that follows it.
                .filter(each -> each.kind() != Kind.NEW_PATTERN || each.observed() * 2 >= finding.observed())
                .anyMatch(each -> each.overlaps(finding.fromMs(), finding.toMs()));
    }

    /** Patterns that start to do the same in one window are listed with the first of them. Errors stay apart. */
    static List<AnomalyFinding> grouped(List<AnomalyFinding> ordered, long widthMillis) {
        Map<Group, List<String>> groups = new HashMap<>();
        Map<AnomalyFinding, List<String>> leaders = new LinkedHashMap<>();
        for (AnomalyFinding each : ordered) {
            String pattern = each.patternId();
            Group group = new Group(each.kind(), excess(each) > 0, Math.floorDiv(each.fromMs(), widthMillis));
            boolean joins = !each.isOfError() && each.kind() != Kind.SESSION && each.kind() != Kind.VALUE;
            List<String> related = joins && pattern != null ? groups.get(group) : null;
            if (related == null) {
                List<String> own = new ArrayList<>();
                leaders.put(each, own);
                if (joins && pattern != null) {
                    groups.put(group, own);
                }
            } else if (related.size() < RELATED_MAX) {
                related.add(pattern);
            }
        }
        return leaders.entrySet().stream()
                .map(each -> each.getKey()
                        .with(each.getKey().recordId(), each.getKey().session(), List.copyOf(each.getValue())))
                .toList();
    }
}
