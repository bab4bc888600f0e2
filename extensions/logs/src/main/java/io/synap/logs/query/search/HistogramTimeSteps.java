package io.synap.logs.query.search;

import io.synap.extension.command.ExtensionRequest;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;

/** The time steps of a histogram. They start at multiples of their width, counted from 1970 in UTC. Immutable. */
record HistogramTimeSteps(long startMillis, long widthMillis, int count) {
    static final int COUNT_MAX = 1000;
    static final long WIDTH_MILLIS_MAX = Duration.ofDays(36_500).toMillis();

    /** One step for all times that a record can have. */
    static final HistogramTimeSteps ONE = new HistogramTimeSteps(Long.MIN_VALUE / 4, Long.MAX_VALUE, 1);

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int COUNT_TARGET = 100;
    private static final List<Long> ROUND_WIDTHS = LongStream.concat(
                    LongStream.of(1, 10, 100),
                    LongStream.of(1, 5, 10, 30, 60, 300, 600, 1800, 3600, 10_800, 21_600, 43_200, 86_400)
                            .map(seconds -> seconds * 1000))
            .boxed()
            .toList();

    /**
     * Returns the steps that cover an inclusive time range.
     *
     * @param widthMillis 0 to choose a round width that yields at most 100 steps
     * @throws SynapException INVALID_ARGUMENT if there are too many steps
     */
    static HistogramTimeSteps over(long firstNanos, long lastNanos, long widthMillis) {
        long first = Math.floorDiv(firstNanos, NANOS_PER_MILLI);
        long last = Math.floorDiv(lastNanos, NANOS_PER_MILLI);
        long width = widthMillis == 0 ? roundWidth(last - first) : widthMillis;
        long count = lastNanos < firstNanos ? 0 : Math.floorDiv(last, width) - Math.floorDiv(first, width) + 1;
        if (count > COUNT_MAX) {
            throw ExtensionRequest.invalid("a histogram has at most " + COUNT_MAX + " steps, and this one would have "
                    + count + "; raise step_ms or choose a shorter range");
        }
        return new HistogramTimeSteps(Math.floorDiv(first, width) * width, width, (int) count);
    }

    private static long roundWidth(long spanMillis) {
        long widthMin = Math.ceilDiv(spanMillis, COUNT_TARGET - 1);
        long day = ROUND_WIDTHS.getLast();
        return ROUND_WIDTHS.stream()
                .filter(width -> width >= widthMin)
                .findFirst()
                .orElse(Math.ceilDiv(widthMin, day) * day);
    }

    /** Returns the step index, which is out of bounds for a time outside the range. */
    long indexOf(long timeNanos) {
        return Math.floorDiv(Math.floorDiv(timeNanos, NANOS_PER_MILLI) - startMillis, widthMillis);
    }
}
