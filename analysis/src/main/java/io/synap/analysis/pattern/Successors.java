package io.synap.analysis.pattern;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Collects which ids lead to other patterns. Confined to one thread. */
final class Successors {
    /** @param mergedInto empty if the pattern is in no merge */
    private record Links(String mergedInto, List<String> formerIds) {}

    private static final Links NONE = new Links("", List.of());

    private final Map<String, Links> patterns = new HashMap<>();

    /** Returns its argument. A later form of a pattern replaces an earlier one. */
    StoredPattern.Head add(StoredPattern.Head head) {
        Links links = new Links(head.editsOrNone().mergedInto(), head.formerIds());
        patterns.put(head.id(), links.equals(NONE) ? NONE : links);
        return head;
    }

    /** The present id for each id that was replaced or merged. */
    Map<String, String> byFormerId() {
        Map<String, String> successors = new HashMap<>();
        patterns.forEach((own, links) -> {
            String id = links.mergedInto().isEmpty() ? own : links.mergedInto();
            links.formerIds().stream()
                    .filter(former -> !patterns.containsKey(former))
                    .forEach(former -> successors.put(former, id));
            if (!id.equals(own)) {
                successors.put(own, id);
            }
        });
        return successors;
    }
}
