package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The result of ingesting lines. Immutable.
 *
 * @param cut the number of accepted lines that were truncated
 * @param errors the error messages of the first rejected lines, by line index
 */
public record LogReceipt(long accepted, long rejected, long cut, Map<Long, String> errors) {
    static LogReceipt read(Value json) {
        return new LogReceipt(
                json.get("accepted").integer(),
                json.get("rejected").integer(),
                json.get("cut").integer(),
                json.get("errors").elements().stream()
                        .collect(Collectors.toUnmodifiableMap(
                                each -> each.get("index").integer(),
                                each -> each.get("message").text(),
                                (first, second) -> first)));
    }
}
