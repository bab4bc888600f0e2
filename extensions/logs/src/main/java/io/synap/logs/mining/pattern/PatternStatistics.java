package io.synap.logs.mining.pattern;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import net.jpountz.lz4.LZ4CompressorWithLength;
import net.jpountz.lz4.LZ4DecompressorWithLength;
import net.jpountz.lz4.LZ4Factory;

/**
 * Bounded statistics of a pattern's entries. Most patterns stay serialized, so the format is compact: LZ4-compressed
 * JSON arrays, to which later versions can append elements. Confined to one thread.
 */
final class PatternStatistics {
    /** The estimated heap size without the timeline, examples and variables. */
    private static final int FIXED_BYTES = 240;

    /** The estimated heap size of an example without its text. */
    private static final int EXAMPLE_BYTES = 28;

    record Example(long timeMs, String text) {}

    /** The most variables per template that get statistics. */
    static final int VARIABLES_MAX = 16;

    private static final int EXAMPLES_MAX = 3;
    private static final int EXAMPLE_CHARS_MAX = 1_000;
    private static final long MINUTE_MILLIS = 60_000;
    private static final LZ4CompressorWithLength COMPRESSOR =
            new LZ4CompressorWithLength(LZ4Factory.fastestInstance().fastCompressor());
    private static final LZ4DecompressorWithLength DECOMPRESSOR =
            new LZ4DecompressorWithLength(LZ4Factory.fastestInstance().safeDecompressor());
    /** The order of the levels is part of the stored format. */
    private static final List<String> LEVELS = PatternSummary.LEVELS;

    private final long[] levelCounts = new long[LEVELS.size()];
    private final PatternTimeline timeline = new PatternTimeline();
    /** The first example, followed by recent ones. */
    private final List<Example> examples = new ArrayList<>(1);

    private final List<PatternVariableStats> variables = new ArrayList<>(0);
    private final PatternSources sources = new PatternSources();

    /** A bit mask of the token positions of {@link #variables}. */
    private long positions;

    private long count;
    private long firstMillis;
    private long lastMillis;
    /** The latest epoch minute in which an example was received. */
    private long exampleMinute;

    /**
     * Counts one log entry.
     *
     * @param timeMillis the entry's own timestamp; the receive time is used if it is 0 or less
     * @param body the entry's full text, which may be kept as an example
     */
    void recordEntry(String source, long timeMillis, long receivedMillis, String level, String body) {
        sources.add(source);
        long time = timeMillis <= 0 ? receivedMillis : timeMillis;
        timeline.add(time, receivedMillis);
        // Ignore a far-future timestamp, which would freeze the last-seen time.
        long seenMillis = time - receivedMillis > PatternTimeline.NEAR_MILLIS ? receivedMillis : time;
        addOccurrences(seenMillis, seenMillis, 1);
        levelCounts[Math.max(0, LEVELS.indexOf(level))]++;
        // Sample the first entries, then one whenever the count reaches a power of two, and one per minute.
        if (count <= EXAMPLES_MAX
                || Long.bitCount(count) == 1
                || receivedMillis / MINUTE_MILLIS > exampleMinute
                || examples.isEmpty()) {
            exampleMinute = Math.max(exampleMinute, receivedMillis / MINUTE_MILLIS);
            addExample(new Example(time, PatternStrings.truncate(body, 0, body.length(), EXAMPLE_CHARS_MAX)));
        }
    }

    boolean mayHaveCounted(long timeMillis, long receivedMillis, String level) {
        return levelCounts[Math.max(0, LEVELS.indexOf(level))] > 0
                && timeline.covers(timeMillis <= 0 ? receivedMillis : timeMillis, receivedMillis);
    }

    /**
     * Subtracts an entry that it {@link #mayHaveCounted}. Values cannot be subtracted, so the statistics of the variables
     * are cleared.
     */
    void subtractEntry(long timeMillis, long receivedMillis, String level) {
        timeline.subtract(timeMillis <= 0 ? receivedMillis : timeMillis, receivedMillis);
        levelCounts[Math.max(0, LEVELS.indexOf(level))]--;
        count--;
        variables.clear();
        positions = 0;
    }

    /** Whether the template, the examples or the values may come from this source. */
    boolean mayQuote(PurgedSource source) {
        return sources.lists(source.id()) || (sources.hasUnlisted() && hasReceivedSince(source.firstMillis()));
    }

    boolean isOnlyFrom(String source) {
        return sources.isOnly(source);
    }

    /** Removes the examples and the values. Returns whether another source has used the pattern, so that it may stay. */
    boolean forget(PurgedSource source) {
        examples.clear();
        variables.clear();
        positions = 0;
        List<PatternTimeline.Bucket> buckets = timeline.buckets();
        if (!buckets.isEmpty()) {
            long endMillis = buckets.stream()
                    .mapToLong(bucket -> bucket.startMs() + bucket.widthMs())
                    .max()
                    .orElseThrow();
            lastMillis = Math.min(lastMillis, endMillis - 1);
            firstMillis = Math.min(
                    lastMillis, Math.max(firstMillis, buckets.getFirst().startMs()));
        }
        boolean isLastEntryLater = exampleMinute > source.lastMillis() / MINUTE_MILLIS;
        return sources.remove(source.id(), !source.hasExpiredEntries(), isLastEntryLater) && count > 0;
    }

    private void addOccurrences(long first, long last, long occurrences) {
        firstMillis = count == 0 ? first : Math.min(firstMillis, first);
        lastMillis = Math.max(lastMillis, last);
        count += occurrences;
    }

    private void addExample(Example example) {
        for (Example existing : examples) {
            if (existing.text().equals(example.text())) {
                return;
            }
        }
        if (examples.size() == EXAMPLES_MAX) {
            // Keep the first example, and drop the oldest of the others.
            examples.remove(1);
        }
        examples.add(example);
    }

    /** Counts the values that a message has at the positions whose bits are set. */
    void recordVariableValues(LogMessageTokens tokens, long variablePositions) {
        long remainingPositions = variablePositions;
        for (int i = 0;
                i < VARIABLES_MAX && remainingPositions != 0;
                i++, remainingPositions &= remainingPositions - 1) {
            int position = Long.numberOfTrailingZeros(remainingPositions);
            getOrAddVariable(position).add(tokens.text(position, PatternVariableStats.CHARS_MAX), 1);
        }
    }

    private PatternVariableStats getOrAddVariable(int position) {
        int index = countBitsBelow(positions, position);
        if ((positions & 1L << position) == 0) {
            positions |= 1L << position;
            variables.add(index, new PatternVariableStats());
        }
        return variables.get(index);
    }

    /** The count of set bits below this one. */
    static int countBitsBelow(long bits, int position) {
        return Long.bitCount(bits & ((1L << position) - 1));
    }

    /**
     * Adapts the statistics to a wider (more general) template after a merge. Moves each variable to its position
     * there, and counts the literal text that became a variable as a value.
     */
    void adaptToWiderTemplate(String tokenizedTemplate, String widerTemplate) {
        String[] texts = TokenizedTemplate.split(tokenizedTemplate);
        // Position p of the wider template covers the former tokens from spans[p] up to, but excluding, spans[p + 1].
        int[] spans = TokenizedTemplate.spans(widerTemplate, tokenizedTemplate);
        long formerVariableMask = TokenizedTemplate.variables(tokenizedTemplate);
        List<PatternVariableStats> formerStats = List.copyOf(variables);
        long formerStatsMask = positions;
        variables.clear();
        positions = 0;
        long remainingPositions = TokenizedTemplate.variables(widerTemplate);
        for (int i = 0;
                spans != null && count > 0 && i < VARIABLES_MAX && remainingPositions != 0;
                i++, remainingPositions &= remainingPositions - 1) {
            int position = Long.numberOfTrailingZeros(remainingPositions);
            int from = spans[position];
            int to = spans[position + 1];
            // If the variable replaces anything but exactly one former variable, the replaced text counts as the value
            // of all entries so far. Otherwise the former statistics carry over.
            if (to - from != 1 || (formerVariableMask >>> from & 1) == 0) {
                String text =
                        String.join("", Arrays.copyOfRange(texts, from, to)).stripLeading();
                getOrAddVariable(position)
                        .add(PatternStrings.truncate(text, 0, text.length(), PatternVariableStats.CHARS_MAX), count);
            } else if ((formerStatsMask >>> from & 1) != 0) {
                variables.add(formerStats.get(countBitsBelow(formerStatsMask, from)));
                positions |= 1L << position;
            }
        }
    }

    /** Merges all statistics except those of variables. */
    void mergeExceptVariables(PatternStatistics other) {
        if (other.count > 0) {
            addOccurrences(other.firstMillis, other.lastMillis, other.count);
        }
        for (int i = 0; i < levelCounts.length; i++) {
            levelCounts[i] += other.levelCounts[i];
        }
        timeline.addAll(other.timeline);
        sources.addAll(other.sources);
        exampleMinute = Math.max(exampleMinute, other.exampleMinute);
        other.examples.reversed().forEach(this::addExample);
    }

    /** Merges the statistics of a pattern with the same variables. The argument must not be used afterwards. */
    void mergeAndConsume(PatternStatistics other) {
        mergeExceptVariables(other);
        long remainingPositions = other.positions;
        for (PatternVariableStats variable : other.variables) {
            getOrAddVariable(Long.numberOfTrailingZeros(remainingPositions)).addAll(variable);
            remainingPositions &= remainingPositions - 1;
        }
    }

    /** Whether an entry may have been received at or after this time. Each minute with an entry yields an example. */
    boolean hasReceivedSince(long millis) {
        return exampleMinute >= millis / MINUTE_MILLIS;
    }

    long count() {
        return count;
    }

    long firstMillis() {
        return firstMillis;
    }

    long lastMillis() {
        return lastMillis;
    }

    /** Returns the non-zero entry counts by level name. */
    Map<String, Long> countsByLevel() {
        Map<String, Long> countsByLevel = new LinkedHashMap<>();
        for (int i = 0; i < levelCounts.length; i++) {
            if (levelCounts[i] > 0) {
                countsByLevel.put(LEVELS.get(i), levelCounts[i]);
            }
        }
        return countsByLevel;
    }

    List<PatternTimeline.Bucket> timeline() {
        return timeline.buckets();
    }

    String firstExample() {
        return examples.isEmpty() ? "" : examples.getFirst().text();
    }

    List<Example> examples() {
        return examples.stream()
                .sorted(Comparator.comparingLong(Example::timeMs))
                .toList();
    }

    List<PatternVariableStats.Summary> variableSummaries(String tokenizedTemplate) {
        List<PatternVariableStats.Summary> summaries = new ArrayList<>();
        long remainingPositions = positions;
        for (PatternVariableStats variable : variables) {
            // Convert the token position to the variable's number in the template, counted from 1.
            summaries.add(variable.summary(countBitsBelow(
                            TokenizedTemplate.variables(tokenizedTemplate),
                            Long.numberOfTrailingZeros(remainingPositions))
                    + 1));
            remainingPositions &= remainingPositions - 1;
        }
        return summaries;
    }

    int estimateHeapBytes() {
        int bytes = FIXED_BYTES + timeline.bytes() + sources.bytes();
        for (Example example : examples) {
            bytes += EXAMPLE_BYTES + PatternStrings.bytes(example.text());
        }
        for (PatternVariableStats variable : variables) {
            bytes += variable.bytes();
        }
        return bytes;
    }

    byte[] compress() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(512);
        try (JsonGenerator json = SnakeCaseJson.MAPPER.createGenerator(bytes)) {
            write(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return COMPRESSOR.compress(bytes.toByteArray());
    }

    private void write(JsonGenerator json) throws IOException {
        json.writeStartArray();
        json.writeNumber(firstMillis);
        json.writeNumber(lastMillis - firstMillis);
        json.writeArray(levelCounts, 0, levelCounts.length);
        timeline.write(json);
        json.writeNumber(exampleMinute);
        json.writeStartArray();
        for (Example example : examples) {
            json.writeNumber(example.timeMs() - firstMillis);
            json.writeString(example.text());
        }
        json.writeEndArray();
        json.writeNumber(positions);
        json.writeStartArray();
        for (PatternVariableStats variable : variables) {
            variable.write(json);
        }
        json.writeEndArray();
        sources.write(json);
        json.writeEndArray();
    }

    /**
     * Reads the array that {@link #write} produces: first time, time span, level counts, timeline, example minute,
     * examples, variable positions, variables and sources.
     */
    static PatternStatistics decompress(byte[] compressed) {
        JsonNode json = SnakeCaseJson.read(DECOMPRESSOR.decompress(compressed), JsonNode.class);
        PatternStatistics statistics = new PatternStatistics();
        statistics.firstMillis = json.path(0).longValue();
        statistics.lastMillis = statistics.firstMillis + json.path(1).longValue();
        for (int i = 0; i < statistics.levelCounts.length; i++) {
            statistics.levelCounts[i] = json.path(2).path(i).longValue();
            statistics.count += statistics.levelCounts[i];
        }
        statistics.timeline.read(json.path(3));
        statistics.exampleMinute = json.path(4).longValue();
        JsonNode examples = json.path(5);
        for (int i = 0; i < examples.size(); i += 2) {
            statistics.examples.add(new Example(
                    statistics.firstMillis + examples.path(i).longValue(),
                    examples.path(i + 1).asText()));
        }
        statistics.positions = json.path(6).longValue();
        json.path(7).forEach(variable -> statistics.variables.add(PatternVariableStats.read(variable)));
        statistics.sources.read(json.path(8));
        return statistics;
    }
}
