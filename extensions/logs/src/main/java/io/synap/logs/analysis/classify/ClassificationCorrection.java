package io.synap.logs.analysis.classify;

import org.jspecify.annotations.Nullable;

/**
 * A user's override for a pattern. It has a category, a severity or both. Immutable.
 *
 * @param template as it was then; it finds the pattern if its id is gone, and similar patterns
 */
record ClassificationCorrection(
        String patternId,
        String template,
        @Nullable LogErrorCategory category,
        @Nullable LogErrorSeverity severity,
        long correctedMs) {}
