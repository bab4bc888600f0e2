package io.synap.logs.analysis.classify;

import org.jspecify.annotations.Nullable;

/**
 * A user's override of a pattern's category, severity or both. Immutable.
 *
 * @param template the template at correction time, used to match similar patterns and the same pattern under
 *     another id
 */
record ClassificationCorrection(
        String patternId,
        String template,
        @Nullable LogErrorCategory category,
        @Nullable LogErrorSeverity severity,
        long correctedMs) {}
