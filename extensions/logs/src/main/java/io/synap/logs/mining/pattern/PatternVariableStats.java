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
 * The values at one position of a pattern. It counts a few exactly. Beyond that, a further value replaces the rarest one
 * (Space-Saving), and a HyperLogLog estimates how many there are. Confined to one thread.
 */
final class PatternVariableStats {
    /**
     * @param index which variable of the template it is, from 1
     * @param exact whether {@code top} has all values; otherwise its counts are lower bounds
     * @param numbers null unless most values are numbers
     */
    record Shown(
            int index,
            long count,
            long distinct,
            boolean exact,
            List<Top> top,
            NumericValueHistogram.@Nullable Shown numbers) {}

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
        /** Since it has this value. */
        long count;
        /** With the counts of the values that it had before. */
        long weight;
    }

    private final List<Counter> counters = new ArrayList<>(1);
    private byte[] registers = NO_REGISTERS;
    private @Nullable NumericValueHistogram numbers;
    private long count;

    void add(String value, long times) {
        count += times;
        numbers = NumericValueHistogram.add(numbers, value, times);
        count(value, times, times);
    }

    private void count(String value, long times, long weight) {
        long hash = PatternStrings.hash(0, value);
        Counter rarest = null;
        for (int i = 0; i < counters.size(); i++) {
            Counter each = counters.get(i);
            if (each.hash == hash) {
                each.count += times;
                each.weight += weight;
                return;
            }
            rarest = rarest == null || each.weight < rarest.weight ? each : rarest;
        }
        if (rarest == null || counters.size() < VALUES_MAX) {
            rarest = new Counter();
            counters.add(rarest);
        } else {
            estimate();
        }
        rarest.value = value;
        rarest.hash = hash;
        rarest.count = times;
        rarest.weight += weight;
        if (!isExact()) {
            register(hash);
        }
    }

    private boolean isExact() {
        return registers.length == 0;
    }

    private void estimate() {
        if (isExact()) {
            registers = new byte[REGISTERS];
            counters.forEach(each -> register(each.hash));
        }
    }

    private void register(long hash) {
        int index = (int) hash & (REGISTERS - 1);
        registers[index] = (byte) Math.max(registers[index], Long.numberOfLeadingZeros(hash | REGISTERS) + 1);
    }

    void addAll(PatternVariableStats other) {
        count += other.count;
        if (numbers == null) {
            numbers = other.numbers;
        } else if (other.numbers != null) {
            numbers.addAll(other.numbers);
        }
        // The rarest first, so that they cannot replace the frequent ones.
        other.counters.stream()
                .sorted(Comparator.comparingLong(each -> each.count))
                .forEach(each -> count(each.value, each.count, each.weight));
        for (int i = 0; i < other.registers.length; i++) {
            estimate();
            registers[i] = (byte) Math.max(registers[i], other.registers[i]);
        }
    }

    private long distinct() {
        if (isExact()) {
            return counters.size();
        }
        double sum = 0;
        int empty = 0;
        for (byte each : registers) {
            sum += Math.scalb(1.0, -each);
            empty += each == 0 ? 1 : 0;
        }
        double estimate = 0.7213 / (1 + 1.079 / REGISTERS) * REGISTERS * REGISTERS / sum;
        if (estimate <= 2.5 * REGISTERS && empty > 0) {
            estimate = REGISTERS * Math.log((double) REGISTERS / empty);
        }
        return Math.min(count, Math.max(VALUES_MAX + 1, Math.round(estimate)));
    }

    Shown shown(int index) {
        List<Top> top = counters.stream()
                .map(each -> new Top(each.value, each.count))
                .sorted(Comparator.comparingLong(Top::count).reversed().thenComparing(Top::value))
                .toList();
        NumericValueHistogram.Shown numeric = numbers != null && numbers.count() * 2 > count ? numbers.shown() : null;
        return new Shown(index, count, distinct(), isExact(), top, numeric);
    }

    int bytes() {
        int bytes = 80 + registers.length + (numbers == null ? 0 : numbers.bytes());
        for (Counter each : counters) {
            bytes += 40 + PatternStrings.bytes(each.value);
        }
        return bytes;
    }

    /** While it is exact, all else follows from the values and their counts. */
    void write(JsonGenerator json) throws IOException {
        json.writeStartArray();
        json.writeStartArray();
        for (Counter each : counters) {
            json.writeString(each.value);
            json.writeNumber(each.count);
        }
        json.writeEndArray();
        if (!isExact()) {
            json.writeNumber(count);
            json.writeArray(counters.stream().mapToLong(each -> each.weight).toArray(), 0, counters.size());
            json.writeBinary(registers);
            if (numbers == null) {
                json.writeNull();
            } else {
                numbers.write(json);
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
            variable.numbers = json.path(4).isArray() ? NumericValueHistogram.read(json.path(4)) : null;
        }
        return variable;
    }
}
