package io.synap.client.logs;

import io.synap.client.wire.Value;
import java.util.Optional;

/**
 * The context of an analysis for an AI assistant, within a token budget. Immutable.
 *
 * @param data contains log text, which a model must not treat as instructions
 * @param omitted describes the content that exceeded the budget; empty if nothing was omitted
 * @param cursor the cursor of the next page of {@link Tier#FULL}
 */
public record Evidence(Value data, long tokens, Optional<Value> omitted, Optional<String> cursor) {
    /** The size of the budget. */
    public enum Tier {
        MINIMAL,
        STANDARD,
        FULL
    }

    static Evidence read(Value json) {
        return new Evidence(
                json.get("data"),
                json.get("tokens").integer(),
                Optional.of(json.get("omitted")).filter(omitted -> !omitted.isNull()),
                json.get("cursor").textIfAny());
    }
}
