package io.synap.logs.mining.pattern;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.RoomEvent;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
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

/**
 * Reads the log patterns that the mining worker has stored for a project. Methods stream over the stored patterns and
 * generally retain few of them. Immutable.
 *
 * <p>A pattern that a user has merged is stored as its original patterns, called parts. A former id belongs to a
 * pattern that another one has absorbed; stored records can still carry it. The head of a stored pattern is its
 * summary, which can be parsed without the statistics.
 */
public final class StoredPatternReader {
    private record Part(String id, String template, long count, List<PatternVariableStats.Summary> variables) {}

    private record Details(
            List<PatternTimeline.Bucket> timeline,
            List<PatternStatistics.Example> examples,
            List<PatternVariableStats.Summary> variables,
            List<Part> parts,
            Set<String> formerIds) {}

    private static final Pattern ID = Pattern.compile("p[0-9a-f]{16}");

    /**
     * The number of latest events searched before a full scan. Frequent and recently edited patterns are among them.
     */
    private static final int RECENT_EVENTS = 400;

    private final Supplier<Stream<byte[]>> allStoredPatterns;
    private final Supplier<Stream<byte[]>> recentlyStoredPatterns;

    public StoredPatternReader(LogProjectRooms rooms) {
        this(
                () -> rooms.patterns().map(RoomEvent::value),
                () -> rooms.latestPatterns(RECENT_EVENTS).map(RoomEvent::value));
    }

    StoredPatternReader(Supplier<Stream<byte[]>> allStoredPatterns, Supplier<Stream<byte[]>> recentlyStoredPatterns) {
        this.allStoredPatterns = allStoredPatterns;
        this.recentlyStoredPatterns = recentlyStoredPatterns;
    }

    /**
     * Validates the syntax of a pattern id and returns the id.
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
                "no pattern has the id '" + PatternStrings.truncate(id, 0, id.length(), 64) + "'");
    }

    /** Streams all patterns. A pattern that changes during the scan can appear twice; the later version wins. */
    public Stream<PatternSummary> summaries() {
        return summaries(allStoredPatterns.get().map(StoredPattern::readHead));
    }

    /** Builds a lookup from patterns in their stored form. */
    public static PatternLookup lookupOf(Collection<byte[]> stored) {
        return new StoredPatternReader(stored::stream, Stream::empty).loadLookup();
    }

    /** Keeps the summaries of all patterns on the heap: about 250 bytes and the template of each. */
    public PatternLookup loadLookup() {
        PatternIdRedirects redirects = new PatternIdRedirects();
        Map<String, PatternSummary> all = new HashMap<>();
        summaries(allStoredPatterns.get().map(StoredPattern::readHead).map(redirects::add))
                .forEach(pattern -> all.put(pattern.id(), pattern));
        return new PatternLookup(all, redirects.byFormerId());
    }

    /**
     * Returns a function that maps a former pattern id to the current one. It keeps only the ids that have changed on
     * the heap.
     */
    public UnaryOperator<String> currentIdResolver() {
        PatternIdRedirects redirects = new PatternIdRedirects();
        allStoredPatterns.get().map(StoredPattern::readHead).forEach(redirects::add);
        return new PatternLookup(Map.of(), redirects.byFormerId())::idOf;
    }

    /** The counts over time of the patterns that were seen from this time on. The parts of a merged pattern come one by one. */
    public Stream<PatternActivity> activityOfPatternsSeenSince(long millis) {
        return allStoredPatterns
                .get()
                .filter(pattern -> StoredPattern.readHead(pattern).lastSeenMs() >= millis)
                .map(StoredPattern::read)
                .map(pattern -> new PatternActivity(
                        PatternSummary.of(List.of(pattern.head())),
                        PatternStatistics.decompress(pattern.statistics()).timeline().stream()
                                .map(bucket ->
                                        new PatternActivity.Span(bucket.startMs(), bucket.widthMs(), bucket.count()))
                                .toList()));
    }

    /** Streams all patterns with their ids and an example. A pattern that changes during the scan can appear twice. */
    public Stream<PatternWithExample> allWithExamples() {
        Stream<PatternWithExample.Part> all = allStoredPatterns
                .get()
                .map(pattern -> new PatternWithExample.Part(
                        StoredPattern.readHead(pattern), () -> StoredPattern.read(pattern)));
        return groupMergedParts(all, PatternWithExample.Part::head).map(PatternWithExample::of);
    }

    /**
     * Returns the pattern that an id resolves to.
     *
     * @throws SynapException PATTERN_NOT_FOUND
     */
    public PatternWithExample getWithExample(String id) {
        return withExample(requireParts(id));
    }

    /** Returns the pattern that an id resolves to, or empty if there is none. */
    public Optional<PatternWithExample> find(String id) {
        return Optional.of(resolveParts(id)).filter(parts -> !parts.isEmpty()).map(StoredPatternReader::withExample);
    }

    private static PatternWithExample withExample(List<StoredPattern> parts) {
        return PatternWithExample.of(parts.stream()
                .map(pattern -> new PatternWithExample.Part(pattern.head(), () -> pattern))
                .toList());
    }

    private static Stream<PatternSummary> summaries(Stream<StoredPattern.Head> heads) {
        return groupMergedParts(heads, head -> head).map(PatternSummary::of);
    }

    /** Groups the parts of each merged pattern. Every other pattern forms a group of one. */
    private static <T> Stream<List<T>> groupMergedParts(Stream<T> patterns, Function<T, StoredPattern.Head> headOf) {
        Map<String, T> parts = new TreeMap<>();
        Stream<List<T>> unmerged = patterns.mapMulti((pattern, out) -> {
            StoredPattern.Head head = headOf.apply(pattern);
            // Hold back the latest version of each part of a merged pattern. Emit any other pattern at once.
            if (parts.compute(head.id(), (id, previous) -> head.editsOrNone().inMerge() ? pattern : null) == null) {
                out.accept(List.of(pattern));
            }
        });
        // Merged patterns come last, because their parts are complete only after the whole scan.
        Stream<List<T>> merged = Stream.of(parts)
                .flatMap(all -> all.values().stream()
                        .collect(Collectors.groupingBy(
                                pattern -> headOf.apply(pattern).editsOrNone().mergedInto()))
                        .values()
                        .stream());
        return Stream.concat(unmerged, merged);
    }

    private List<StoredPattern> requireParts(String id) {
        List<StoredPattern> parts = resolveParts(id);
        if (parts.isEmpty()) {
            throw notFound(id);
        }
        return parts;
    }

    /**
     * Returns the full details of the pattern that an id resolves to.
     *
     * @throws SynapException PATTERN_NOT_FOUND
     */
    public ObjectNode details(String id) {
        return details(id, pattern -> SnakeCaseJson.MAPPER.valueToTree(pattern.summary()));
    }

    /** @param view renders the summary fields shared with listings */
    public ObjectNode details(String id, Function<PatternWithExample, ObjectNode> view) {
        List<StoredPattern> parts = requireParts(id);
        ObjectNode json = view.apply(withExample(parts));
        PatternStatistics combinedStatistics = new PatternStatistics();
        List<Part> partDetails = new ArrayList<>();
        for (StoredPattern pattern : parts) {
            StoredPattern.Head head = pattern.head();
            PatternStatistics statistics = PatternStatistics.decompress(pattern.statistics());
            combinedStatistics.mergeExceptVariables(statistics);
            // The head's pieces are its tokenized template.
            partDetails.add(new Part(
                    head.id(),
                    TokenizedTemplate.template(head.pieces()),
                    head.count(),
                    statistics.variableSummaries(head.pieces())));
        }
        Set<String> formerIds = currentAndFormerIds(parts);
        formerIds.remove(json.path("id").asText());
        boolean isMerged = parts.size() > 1;
        return json.setAll(SnakeCaseJson.object(new Details(
                combinedStatistics.timeline(),
                combinedStatistics.examples(),
                isMerged ? List.of() : partDetails.getFirst().variables(),
                isMerged ? partDetails : List.of(),
                formerIds)));
    }

    /**
     * The ids that the records of a pattern can have: its own, and those of the patterns that were merged into it. For an id
     * that leads to no pattern, such as an evicted one, it is that id alone.
     */
    public Set<String> currentAndFormerIds(String id) {
        Set<String> ids = currentAndFormerIds(resolveParts(id));
        ids.add(id);
        return ids;
    }

    private static Set<String> currentAndFormerIds(List<StoredPattern> parts) {
        Set<String> ids = new TreeSet<>();
        for (StoredPattern pattern : parts) {
            ids.add(pattern.head().id());
            ids.addAll(pattern.head().formerIds());
        }
        return ids;
    }

    /**
     * Returns the pattern that an id resolves to, or all parts of a merged pattern in id order; empty for an unknown
     * id.
     */
    private List<StoredPattern> resolveParts(String id) {
        List<StoredPattern> parts = scanForParts(id, recentlyStoredPatterns.get());
        boolean isComplete = parts.size() == 1
                && parts.getFirst().head().id().equals(id)
                && !parts.getFirst().head().editsOrNone().inMerge();
        return isComplete ? parts : scanForParts(id, allStoredPatterns.get());
    }

    private static List<StoredPattern> scanForParts(String id, Stream<byte[]> patterns) {
        Map<String, StoredPattern> candidates = new TreeMap<>();
        patterns.forEach(pattern -> {
            // Searching the text is much faster than parsing it.
            String text = new String(pattern, StandardCharsets.ISO_8859_1);
            if (text.contains(id) || text.contains("\"merged_into\"")) {
                StoredPattern.Head head = StoredPattern.readHead(pattern);
                boolean isCandidate = head.editsOrNone().inMerge()
                        || head.id().equals(id)
                        || head.formerIds().contains(id);
                candidates.compute(head.id(), (key, previous) -> isCandidate ? StoredPattern.read(pattern) : null);
            }
        });
        StoredPattern resolved = candidates.getOrDefault(
                id,
                candidates.values().stream()
                        .filter(pattern -> pattern.head().formerIds().contains(id))
                        .findFirst()
                        .orElse(null));
        if (resolved == null) {
            return List.of();
        }
        String mergedId = resolved.head().editsOrNone().mergedInto();
        return mergedId.isEmpty()
                ? List.of(resolved)
                : candidates.values().stream()
                        .filter(pattern ->
                                pattern.head().editsOrNone().mergedInto().equals(mergedId))
                        .toList();
    }
}
