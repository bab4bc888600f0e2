package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.util.List;

/**
 * An entry of the knowledge base. Immutable.
 *
 * @param score the relevance to the query, from 0 to 1; 0 if the entry is not a search result
 */
public record Solution(
        String id, String title, String cause, String solution, List<String> tags, List<String> links, double score) {
    static Solution read(Value json) {
        return new Solution(
                json.get("id").text(),
                json.get("title").text(),
                json.get("cause").text(),
                json.get("solution").text(),
                LogResponseDecoder.list(json.get("tags"), Value::text),
                LogResponseDecoder.list(json.get("links"), Value::text),
                json.get("score").isNull() ? 0 : json.get("score").fraction());
    }
}
