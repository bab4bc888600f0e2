package io.synap.logs.analysis.classify;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A rule, with the names of its YAML form. Immutable.
 *
 * @param failure whether its phrases show that a message without a level reports a failure
 * @param any one of them must be in the entry
 * @param with if there are any, one of them must be there too
 * @param unless none of them may be there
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
