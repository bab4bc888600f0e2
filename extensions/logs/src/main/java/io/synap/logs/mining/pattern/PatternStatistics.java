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
 * The statistics of a pattern's entries. All are bounded. Most patterns are kept in their stored form, so that is
 * small: JSON arrays, compressed with LZ4. A later version can add elements at their ends. Confined to one thread.
 */
final class PatternStatistics {
    record Example(long timeMs, String text) {}

    /** The further variables of a template have no statistics. */
    static final int VARIABLES_MAX = 16;

    private static final int EXAMPLES_MAX = 3;
    private static final int EXAMPLE_CHARS_MAX = 1_000;
    private static final long MINUTE_MILLIS = 60_000;
    private static final LZ4CompressorWithLength COMPRESSOR =
            new LZ4CompressorWithLength(LZ4Factory.fastestInstance().fastCompressor());
    private static final LZ4DecompressorWithLength DECOMPRESSOR =
            new LZ4DecompressorWithLength(LZ4Factory.fastestInstance().safeDecompressor());
    /** Their order is stored. */
    private static final List<String> LEVELS = PatternSummary.LEVELS;

    private final long[] levels = new long[LEVELS.size()];
    private final PatternTimeline timeline = new PatternTimeline();
    /** The first one, and recent ones. */
    private final List<Example> examples = new ArrayList<>(1);

    private final List<PatternVariableStats> variables = new ArrayList<>(0);
    /** Those of {@link #variables}, as bits. */
    private long positions;

    private long count;
    private long firstMillis;
    private long lastMillis;
    /** In which the last example was received. */
    private long exampleMinute;

    void add(long timeMillis, long receivedMillis, String level, String body) {
        long time = timeMillis <= 0 ? receivedMillis : timeMillis;
        timeline.add(time, receivedMillis);
        // A time in the future would stay the last one.
        long seen = time - receivedMillis > PatternTimeline.NEAR_MILLIS ? receivedMillis : time;
        seen(seen, seen, 1);
        levels[Math.max(0, LEVELS.indexOf(level))]++;
        if (count <= EXAMPLES_MAX || Long.bitCount(count) == 1 || receivedMillis / MINUTE_MILLIS != exampleMinute) {
            exampleMinute = receivedMillis / MINUTE_MILLIS;
            addExample(new Example(time, PatternStrings.cut(body, 0, body.length(), EXAMPLE_CHARS_MAX)));
        }
    }

    private void seen(long first, long last, long times) {
        firstMillis = count == 0 ? first : Math.min(firstMillis, first);
        lastMillis = Math.max(lastMillis, last);
        count += times;
    }

    private void addExample(Example example) {
        for (Example each : examples) {
            if (each.text().equals(example.text())) {
                return;
            }
        }
        if (examples.size() == EXAMPLES_MAX) {
            examples.remove(1);
        }
        examples.add(example);
    }

    /** Counts the values that a message has at the positions whose bits are set. */
    void addValues(LogMessageTokens tokens, long wanted) {
        long rest = wanted;
        for (int i = 0; i < VARIABLES_MAX && rest != 0; i++, rest &= rest - 1) {
            int position = Long.numberOfTrailingZeros(rest);
            variable(position).add(tokens.text(position, PatternVariableStats.CHARS_MAX), 1);
        }
    }

    private PatternVariableStats variable(int position) {
        int index = before(positions, position);
        if ((positions & 1L << position) == 0) {
            positions |= 1L << position;
            variables.add(index, new PatternVariableStats());
        }
        return variables.get(index);
    }

    /** The count of set bits below this one. */
    static int before(long bits, int position) {
        return Long.bitCount(bits & ((1L << position) - 1));
    }

    /** Moves the variables to their positions in a wider template, and counts the words that it has replaced as values. */
    void widen(String pieces, String wider) {
        String[] texts = TokenizedTemplate.split(pieces);
        int[] spans = TokenizedTemplate.spans(wider, pieces);
        long own = TokenizedTemplate.variables(pieces);
        List<PatternVariableStats> former = List.copyOf(variables);
        long formerPositions = positions;
        variables.clear();
        positions = 0;
        long rest = TokenizedTemplate.variables(wider);
        for (int i = 0; spans != null && count > 0 && i < VARIABLES_MAX && rest != 0; i++, rest &= rest - 1) {
            int position = Long.numberOfTrailingZeros(rest);
            int from = spans[position];
            int to = spans[position + 1];
            if (to - from != 1 || (own >>> from & 1) == 0) {
                String text =
                        String.join("", Arrays.copyOfRange(texts, from, to)).stripLeading();
                variable(position)
                        .add(PatternStrings.cut(text, 0, text.length(), PatternVariableStats.CHARS_MAX), count);
            } else if ((formerPositions >>> from & 1) != 0) {
                variables.add(former.get(before(formerPositions, from)));
                positions |= 1L << position;
            }
        }
    }

    /** Adds all but the variables. */
    void addCounts(PatternStatistics other) {
        if (other.count > 0) {
            seen(other.firstMillis, other.lastMillis, other.count);
        }
        for (int i = 0; i < levels.length; i++) {
            levels[i] += other.levels[i];
        }
        timeline.addAll(other.timeline);
        other.examples.reversed().forEach(this::addExample);
    }

    /** Adds those of a pattern with the same variables, which must not be used afterwards. */
    void addAll(PatternStatistics other) {
        addCounts(other);
        long rest = other.positions;
        for (PatternVariableStats each : other.variables) {
            variable(Long.numberOfTrailingZeros(rest)).addAll(each);
            rest &= rest - 1;
        }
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

    /** The counts of those that were seen, by their texts. */
    Map<String, Long> levels() {
        Map<String, Long> seen = new LinkedHashMap<>();
        for (int i = 0; i < levels.length; i++) {
            if (levels[i] > 0) {
                seen.put(LEVELS.get(i), levels[i]);
            }
        }
        return seen;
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

    List<PatternVariableStats.Shown> variables(String pieces) {
        List<PatternVariableStats.Shown> all = new ArrayList<>();
        long rest = positions;
        for (PatternVariableStats each : variables) {
            all.add(each.shown(before(TokenizedTemplate.variables(pieces), Long.numberOfTrailingZeros(rest)) + 1));
            rest &= rest - 1;
        }
        return all;
    }

    int bytes() {
        int bytes = 240 + timeline.bytes();
        for (Example each : examples) {
            bytes += 28 + PatternStrings.bytes(each.text());
        }
        for (PatternVariableStats each : variables) {
            bytes += each.bytes();
        }
        return bytes;
    }

    byte[] compress() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(512);
        try (JsonGenerator json = SnakeCaseJson.MAPPER.createGenerator(bytes)) {
            write(json);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return COMPRESSOR.compress(bytes.toByteArray());
    }

    private void write(JsonGenerator json) throws IOException {
        json.writeStartArray();
        json.writeNumber(firstMillis);
        json.writeNumber(lastMillis - firstMillis);
        json.writeArray(levels, 0, levels.length);
        timeline.write(json);
        json.writeNumber(exampleMinute);
        json.writeStartArray();
        for (Example each : examples) {
            json.writeNumber(each.timeMs() - firstMillis);
            json.writeString(each.text());
        }
        json.writeEndArray();
        json.writeNumber(positions);
        json.writeStartArray();
        for (PatternVariableStats each : variables) {
            each.write(json);
        }
        json.writeEndArray();
        json.writeEndArray();
    }

    static PatternStatistics decompress(byte[] compressed) {
        JsonNode json = SnakeCaseJson.read(DECOMPRESSOR.decompress(compressed), JsonNode.class);
        PatternStatistics read = new PatternStatistics();
        read.firstMillis = json.path(0).longValue();
        read.lastMillis = read.firstMillis + json.path(1).longValue();
        for (int i = 0; i < read.levels.length; i++) {
            read.levels[i] = json.path(2).path(i).longValue();
            read.count += read.levels[i];
        }
        read.timeline.read(json.path(3));
        read.exampleMinute = json.path(4).longValue();
        JsonNode examples = json.path(5);
        for (int i = 0; i < examples.size(); i += 2) {
            read.examples.add(new Example(
                    read.firstMillis + examples.path(i).longValue(),
                    examples.path(i + 1).asText()));
        }
        read.positions = json.path(6).longValue();
        json.path(7).forEach(each -> read.variables.add(PatternVariableStats.read(each)));
        return read;
    }
}
