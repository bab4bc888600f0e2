package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.util.List;
import java.util.Optional;

/**
 * The answer to a question about logs. Immutable.
 *
 * @param model the AI model that wrote the answer; empty if the answer comes from rules and the knowledge base
 * @param notice the reason why no model answered
 * @param truncated whether the answer was cut off at the token limit
 * @param patternIds the log patterns on which the answer is based
 * @param solutionIds the knowledge base entries on which the answer is based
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
