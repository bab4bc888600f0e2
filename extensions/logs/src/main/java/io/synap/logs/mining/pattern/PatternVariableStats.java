package io.synap.logs.mining.pattern;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Value statistics for one variable of a pattern. Up to {@link #VALUES_MAX} distinct values are counted exactly. Beyond
 * that, Space-Saving (Metwally et al., 2005) tracks the most frequent values, and HyperLogLog (Flajolet et al., 2007)
 * estimates the cardinality. Confined to one thread.
 */
final class PatternVariableStats {
    /** The estimated heap size without counters, registers and histogram. */
    private static final int FIXED_BYTES = 80;

    /** The estimated heap size of a counter without its value. */
    private static final int COUNTER_BYTES = 40;

    /**
     * @param index which variable of the template it is, from 1
     * @param exact whether {@code top} has all values; otherwise its counts are lower bounds
     * @param numbers null unless most values are numbers
     */
    record Summary(
            int index,
            long count,
            long distinct,
            boolean exact,
            List<Top> top,
            NumericValueHistogram.@Nullable Summary numbers) {}

    record Top(String value, long count) {}

    /** Longer values are cut. */
    static final int CHARS_MAX = 100;

    private static final int VALUES_MAX = 16;
    private static final int REGISTER_BITS = 8;
    private static final int REGISTERS = 1 << REGISTER_BITS;
    private static final byte[] NO_REGISTERS = {};

    private static final class Counter {
        String value = "";
        long hash;
        /** The occurrences since this counter was assigned its value: a lower bound. */
        long count;
        /** The Space-Saving count, which includes the values that this counter held before. */
        long weight;
    }

    private final List<Counter> counters = new ArrayList<>(1);

    /** The HyperLogLog registers; empty while all values are counted exactly. */
    private byte[] registers = NO_REGISTERS;

    private @Nullable NumericValueHistogram histogram;
    private long count;

    void add(String value, long occurrences) {
        count += occurrences;
        histogram = NumericValueHistogram.add(histogram, value, occurrences);
        updateCounters(value, occurrences, occurrences);
    }

    private void updateCounters(String value, long occurrences, long weight) {
        long hash = PatternStrings.hash(0, value);
        Counter rarest = null;
        for (int i = 0; i < counters.size(); i++) {
            Counter counter = counters.get(i);
            if (counter.hash == hash) {
                counter.count += occurrences;
                counter.weight += weight;
                return;
            }
            rarest = rarest == null || counter.weight < rarest.weight ? counter : rarest;
        }
        if (rarest == null || counters.size() < VALUES_MAX) {
            rarest = new Counter();
            counters.add(rarest);
        } else {
            ensureSketch();
        }
        rarest.value = value;
        rarest.hash = hash;
        rarest.count = occurrences;
        rarest.weight += weight;
        if (!isExact()) {
            addToSketch(hash);
        }
    }

    private boolean isExact() {
        return registers.length == 0;
    }

    private void ensureSketch() {
        if (isExact()) {
            registers = new byte[REGISTERS];
            counters.forEach(counter -> addToSketch(counter.hash));
        }
    }

    private void addToSketch(long hash) {
        // The low bits of the hash select the register. The leading zeros of the other bits give the rank.
        int index = (int) hash & (REGISTERS - 1);
        registers[index] = (byte) Math.max(registers[index], Long.numberOfLeadingZeros(hash | REGISTERS) + 1);
    }

    void addAll(PatternVariableStats other) {
        count += other.count;
        if (histogram == null) {
            histogram = other.histogram;
        } else if (other.histogram != null) {
            histogram.addAll(other.histogram);
        }
        // The rarest first, so that they cannot replace the frequent ones.
        other.counters.stream()
                .sorted(Comparator.comparingLong(counter -> counter.count))
                .forEach(counter -> updateCounters(counter.value, counter.count, counter.weight));
        for (int i = 0; i < other.registers.length; i++) {
            ensureSketch();
            registers[i] = (byte) Math.max(registers[i], other.registers[i]);
        }
    }

    private long distinct() {
        if (isExact()) {
            return counters.size();
        }
        double sum = 0;
        int empty = 0;
        for (byte register : registers) {
            sum += Math.scalb(1.0, -register);
            empty += register == 0 ? 1 : 0;
        }
        // The raw HyperLogLog estimate, with the paper's bias correction constant alpha.
        double estimate = 0.7213 / (1 + 1.079 / REGISTERS) * REGISTERS * REGISTERS / sum;
        // The paper's small-range correction: linear counting.
        if (estimate <= 2.5 * REGISTERS && empty > 0) {
            estimate = REGISTERS * Math.log((double) REGISTERS / empty);
        }
        return Math.min(count, Math.max(VALUES_MAX + 1, Math.round(estimate)));
    }

    Summary summary(int index) {
        List<Top> top = counters.stream()
                .map(counter -> new Top(counter.value, counter.count))
                .sorted(Comparator.comparingLong(Top::count).reversed().thenComparing(Top::value))
                .toList();
        NumericValueHistogram.Summary numeric =
                histogram != null && histogram.count() * 2 > count ? histogram.summary() : null;
        return new Summary(index, count, distinct(), isExact(), top, numeric);
    }

    int bytes() {
        int bytes = FIXED_BYTES + registers.length + (histogram == null ? 0 : histogram.bytes());
        for (Counter counter : counters) {
            bytes += COUNTER_BYTES + PatternStrings.bytes(counter.value);
        }
        return bytes;
    }

    /**
     * Writes the array [value/count pairs, total count, weights, registers, histogram]. In exact mode only the pairs
     * are written, because the rest can be derived.
     */
    void write(JsonGenerator json) throws IOException {
        json.writeStartArray();
        json.writeStartArray();
        for (Counter counter : counters) {
            json.writeString(counter.value);
            json.writeNumber(counter.count);
        }
        json.writeEndArray();
        if (!isExact()) {
            json.writeNumber(count);
            json.writeArray(
                    counters.stream().mapToLong(counter -> counter.weight).toArray(), 0, counters.size());
            json.writeBinary(registers);
            if (histogram == null) {
                json.writeNull();
            } else {
                histogram.write(json);
            }
        }
        json.writeEndArray();
    }

    static PatternVariableStats read(JsonNode json) {
        PatternVariableStats variable = new PatternVariableStats();
        JsonNode values = json.path(0);
        for (int i = 0; i < values.size(); i += 2) {
            variable.add(values.path(i).asText(), values.path(i + 1).longValue());
        }
        if (json.path(1).isNumber()) {
            variable.count = json.path(1).longValue();
            for (int i = 0; i < variable.counters.size(); i++) {
                variable.counters.get(i).weight = json.path(2).path(i).longValue();
            }
            variable.registers = Base64.getDecoder().decode(json.path(3).asText());
            variable.histogram = json.path(4).isArray() ? NumericValueHistogram.read(json.path(4)) : null;
        }
        return variable;
    }
}
