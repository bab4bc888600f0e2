package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The result of ingesting lines. Immutable.
 *
 * @param cut how many of the accepted lines were too long, and have lost their end
 * @param errors why the first rejected lines were rejected, by their index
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
                                (first, _) -> first)));
    }
}
