package io.synap.logs.query.logql;

import java.util.List;
import java.util.OptionalDouble;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** The argument of a {@link LogQlRangeFunction}. The window of a time t is (t - offset - range, t - offset]. */
record LogQlRange(LogQlPipeline pipeline, @Nullable Unwrap unwrap, long rangeNanos, long offsetNanos) {
    /**
     * The unwrap stage, which takes the sample from a label. Its filters run afterwards, so they can drop lines with an
     * unparsable value.
     */
    record Unwrap(String label, ToDoubleFunction<String> reader, List<LogQlStage> filters) {
        /** Returns the sample, or empty if the line is dropped. */
        OptionalDouble sample(LogQlPipelineLine entry) {
            String text = entry.get(label);
            if (text.isEmpty()) {
                return OptionalDouble.empty();
            }
            double value = 0;
            try {
                value = reader.applyAsDouble(text);
            } catch (IllegalArgumentException e) {
                entry.fail("SampleExtractionErr", e.getMessage());
            }
            return filters.stream().allMatch(filter -> filter.processor().test(entry))
                    ? OptionalDouble.of(value)
                    : OptionalDouble.empty();
        }
    }
}
