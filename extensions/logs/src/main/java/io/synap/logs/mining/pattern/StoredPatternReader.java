package io.synap.logs.mining.pattern;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.RoomEvent;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the patterns that the worker has stored for a project. Each method reads all once, and keeps few. Immutable. */
public final class StoredPatternReader {
    private record Part(String id, String template, long count, List<PatternVariableStats.Shown> variables) {}

    private record Details(
            List<PatternTimeline.Bucket> timeline,
            List<PatternStatistics.Example> examples,
            List<PatternVariableStats.Shown> variables,
            List<Part> parts,
            Set<String> formerIds) {}

    private static final Pattern ID = Pattern.compile("p[0-9a-f]{16}");

    /** A pattern that is busy or was just edited is among so many latest events. */
    private static final int RECENT_EVENTS = 400;

    private final Supplier<Stream<byte[]>> stored;
    private final Supplier<Stream<byte[]>> recent;

    public StoredPatternReader(LogProjectRooms rooms) {
        this(
                () -> rooms.patterns().map(RoomEvent::value),
                () -> rooms.latestPatterns(RECENT_EVENTS).map(RoomEvent::value));
    }

    StoredPatternReader(Supplier<Stream<byte[]>> stored, Supplier<Stream<byte[]>> recent) {
        this.stored = stored;
        this.recent = recent;
    }

    /**
     * Returns a text that can be the id of a pattern.
     *
     * @throws SynapException PATTERN_NOT_FOUND
     */
    public static String checkId(String id) {
        if (!isId(id)) {
            throw notFound(id);
        }
        return id;
    }

    public static boolean isId(String text) {
        return ID.matcher(text).matches();
    }

    static SynapException notFound(String id) {
        return new SynapException(
                ErrorCode.PATTERN_NOT_FOUND,
                "no pattern has the id '" + PatternStrings.cut(id, 0, id.length(), 64) + "'");
    }

    /** All patterns. One that changes during the reading can appear again later, and then that form counts. */
    public Stream<PatternSummary> summaries() {
        return summaries(stored.get().map(StoredPattern::readHead));
    }

    /** Keeps the summaries of all patterns on the heap: about 250 bytes and the template of each. */
    public PatternLookup known() {
        PatternIdRedirects successors = new PatternIdRedirects();
        Map<String, PatternSummary> all = new HashMap<>();
        summaries(stored.get().map(StoredPattern::readHead).map(successors::add))
                .forEach(each -> all.put(each.id(), each));
        return new PatternLookup(all, successors.byFormerId());
    }

    /** As {@link PatternLookup#idOf}. It keeps only the ids that have changed. */
    public UnaryOperator<String> presentIds() {
        PatternIdRedirects successors = new PatternIdRedirects();
        stored.get().map(StoredPattern::readHead).forEach(successors::add);
        return new PatternLookup(Map.of(), successors.byFormerId())::idOf;
    }

    /** The counts over time of the patterns that were seen from this time on. The parts of a merged pattern come one by one. */
    public Stream<PatternActivity> activeSince(long millis) {
        return stored.get()
                .filter(each -> StoredPattern.readHead(each).lastSeenMs() >= millis)
                .map(StoredPattern::read)
                .map(each -> new PatternActivity(
                        PatternSummary.of(List.of(each.head())),
                        PatternStatistics.decompress(each.statistics()).timeline().stream()
                                .map(bucket ->
                                        new PatternActivity.Span(bucket.startMs(), bucket.widthMs(), bucket.count()))
                                .toList()));
    }

    /** As {@link #summaries}, with ids and examples. */
    public Stream<PatternWithExample> sampled() {
        Stream<PatternWithExample.Part> all = stored.get()
                .map(each -> new PatternWithExample.Part(StoredPattern.readHead(each), () -> StoredPattern.read(each)));
        return grouped(all, PatternWithExample.Part::head).map(PatternWithExample::of);
    }

    /**
     * The pattern to which an id leads.
     *
     * @throws SynapException PATTERN_NOT_FOUND
     */
    public PatternWithExample sampled(String id) {
        return sampled(existingParts(id));
    }

    /** As {@link #sampled(String)}; empty if the id leads to no pattern. */
    public Optional<PatternWithExample> find(String id) {
        return Optional.of(parts(id)).filter(parts -> !parts.isEmpty()).map(StoredPatternReader::sampled);
    }

    private static PatternWithExample sampled(List<StoredPattern> parts) {
        return PatternWithExample.of(parts.stream()
                .map(each -> new PatternWithExample.Part(each.head(), () -> each))
                .toList());
    }

    private static Stream<PatternSummary> summaries(Stream<StoredPattern.Head> heads) {
        return grouped(heads, head -> head).map(PatternSummary::of);
    }

    /** Each pattern alone, and the parts of a merged one together. */
    private static <T> Stream<List<T>> grouped(Stream<T> patterns, Function<T, StoredPattern.Head> headOf) {
        Map<String, T> parts = new TreeMap<>();
        Stream<List<T>> plain = patterns.mapMulti((each, out) -> {
            StoredPattern.Head head = headOf.apply(each);
            if (parts.compute(head.id(), (id, before) -> head.editsOrNone().inMerge() ? each : null) == null) {
                out.accept(List.of(each));
            }
        });
        // The merged ones are complete only after all others.
        Stream<List<T>> merged = Stream.of(parts)
                .flatMap(all -> all.values().stream()
                        .collect(Collectors.groupingBy(
                                each -> headOf.apply(each).editsOrNone().mergedInto()))
                        .values()
                        .stream());
        return Stream.concat(plain, merged);
    }

    private List<StoredPattern> existingParts(String id) {
        List<StoredPattern> parts = parts(id);
        if (parts.isEmpty()) {
            throw notFound(id);
        }
        return parts;
    }

    /**
     * All that is known about the pattern to which an id leads.
     *
     * @throws SynapException PATTERN_NOT_FOUND
     */
    public ObjectNode details(String id) {
        return details(id, pattern -> SnakeCaseJson.MAPPER.valueToTree(pattern.summary()));
    }

    /** @param view gives the fields that lists have too */
    public ObjectNode details(String id, Function<PatternWithExample, ObjectNode> view) {
        List<StoredPattern> parts = existingParts(id);
        ObjectNode json = view.apply(sampled(parts));
        PatternStatistics sum = new PatternStatistics();
        List<Part> shown = new ArrayList<>();
        for (StoredPattern each : parts) {
            StoredPattern.Head head = each.head();
            PatternStatistics statistics = PatternStatistics.decompress(each.statistics());
            sum.addCounts(statistics);
            shown.add(new Part(
                    head.id(),
                    TokenizedTemplate.template(head.pieces()),
                    head.count(),
                    statistics.variables(head.pieces())));
        }
        Set<String> formerIds = ids(parts);
        formerIds.remove(json.path("id").asText());
        boolean isMerged = parts.size() > 1;
        return json.setAll(SnakeCaseJson.object(new Details(
                sum.timeline(),
                sum.examples(),
                isMerged ? List.of() : shown.getFirst().variables(),
                isMerged ? shown : List.of(),
                formerIds)));
    }

    /**
     * The ids that the records of a pattern can have: its own, and those of the patterns that were merged into it. For an id
     * that leads to no pattern, such as an evicted one, it is that id alone.
     */
    public Set<String> ids(String id) {
        Set<String> ids = ids(parts(id));
        ids.add(id);
        return ids;
    }

    private static Set<String> ids(List<StoredPattern> parts) {
        Set<String> ids = new TreeSet<>();
        for (StoredPattern each : parts) {
            ids.add(each.head().id());
            ids.addAll(each.head().formerIds());
        }
        return ids;
    }

    /** The pattern that an id leads to, or all its parts by id; empty if there is none. */
    private List<StoredPattern> parts(String id) {
        List<StoredPattern> parts = parts(id, recent.get());
        boolean isComplete = parts.size() == 1
                && parts.getFirst().head().id().equals(id)
                && !parts.getFirst().head().editsOrNone().inMerge();
        return isComplete ? parts : parts(id, stored.get());
    }

    private static List<StoredPattern> parts(String id, Stream<byte[]> patterns) {
        Map<String, StoredPattern> candidates = new TreeMap<>();
        patterns.forEach(each -> {
            // Searching the text is much faster than parsing it.
            String text = new String(each, StandardCharsets.ISO_8859_1);
            if (text.contains(id) || text.contains("\"merged_into\"")) {
                StoredPattern.Head head = StoredPattern.readHead(each);
                boolean isCandidate = head.editsOrNone().inMerge()
                        || head.id().equals(id)
                        || head.formerIds().contains(id);
                candidates.compute(head.id(), (key, before) -> isCandidate ? StoredPattern.read(each) : null);
            }
        });
        StoredPattern found = candidates.getOrDefault(
                id,
                candidates.values().stream()
                        .filter(each -> each.head().formerIds().contains(id))
                        .findFirst()
                        .orElse(null));
        if (found == null) {
            return List.of();
        }
        String first = found.head().editsOrNone().mergedInto();
        return first.isEmpty()
                ? List.of(found)
                : candidates.values().stream()
                        .filter(each -> each.head().editsOrNone().mergedInto().equals(first))
                        .toList();
    }
}
