package io.synap.logs.analysis.classify;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A classification rule. The components are named after its YAML keys. Immutable.
 *
 * @param failure whether a match marks a message without a level as a failure
 * @param any at least one of these phrases must match
 * @param with if not empty, one of these phrases must also match
 * @param unless none of these phrases may match
 */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
record ClassificationRule(
        String id,
        @Nullable LogErrorCategory category,
        @Nullable LogErrorSeverity severity,
        int weight,
        boolean failure,
        boolean enabled,
        List<ClassificationPhrase> any,
        List<ClassificationPhrase> with,
        List<ClassificationPhrase> unless) {}
