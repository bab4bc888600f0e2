package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.util.List;
import java.util.Optional;

/**
 * The answer to a question about logs. Immutable.
 *
 * @param model the AI model that has written it; empty if it comes from rules and the knowledge base
 * @param notice why no model has answered
 * @param truncated whether the model has reached the limit of tokens before its end
 * @param patternIds the patterns, and {@code solutionIds} the entries of the knowledge base, on which it is based
 */
public record Explanation(
        String text,
        Optional<String> model,
        Optional<String> notice,
        boolean truncated,
        List<String> patternIds,
        List<String> solutionIds) {
    static Explanation read(Value json) {
        return new Explanation(
                json.get("answer").text(),
                json.get("model").textIfAny(),
                json.get("notice").textIfAny(),
                !json.get("truncated").isNull() && json.get("truncated").flag(),
                LogResponseDecoder.list(json.get("pattern_ids"), Value::text),
                LogResponseDecoder.list(json.get("knowledge_ids"), Value::text));
    }
}
