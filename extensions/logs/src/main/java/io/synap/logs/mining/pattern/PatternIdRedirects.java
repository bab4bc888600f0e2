package io.synap.logs.mining.pattern;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/** Collects the ids that redirect to other patterns. Confined to one thread. */
final class PatternIdRedirects {
    /** @param mergedInto empty if the pattern is in no merge */
    private record Links(String mergedInto, List<String> formerIds) {}

    private final Map<String, Links> linksById = new HashMap<>();
    /** The ids of all patterns, as numbers to save heap. */
    private final LongStream.Builder ids = LongStream.builder();

    /** Records a pattern and returns the argument. A later version of a pattern replaces an earlier one. */
    StoredPattern.Head add(StoredPattern.Head head) {
        boolean hasLinks = head.editsOrNone().inMerge() || !head.formerIds().isEmpty();
        linksById.compute(
                head.id(), (_, _) -> hasLinks ? new Links(head.editsOrNone().mergedInto(), head.formerIds()) : null);
        ids.add(parseId(head.id()));
        return head;
    }

    private static long parseId(String id) {
        return Long.parseUnsignedLong(id, 1, id.length(), 16);
    }

    /** Maps each replaced or merged id to its current id. Call only once. */
    Map<String, String> byFormerId() {
        Map<String, String> successors = new HashMap<>();
        long[] currentIds = ids.build().sorted().toArray();
        linksById.forEach((patternId, links) -> {
            String id = links.mergedInto().isEmpty() ? patternId : links.mergedInto();
            links.formerIds().stream()
                    .filter(former -> Arrays.binarySearch(currentIds, parseId(former)) < 0)
                    .forEach(former -> successors.put(former, id));
            if (!id.equals(patternId)) {
                successors.put(patternId, id);
            }
        });
        return successors;
    }
}
