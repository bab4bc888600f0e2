package io.synap.server.transport.mcp;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.redaction.RedactionSettings;
import io.synap.extension.text.ConsoleLinks;
import io.synap.extension.tokenbudget.OutputDetailLevel;
import io.synap.extension.tokenbudget.TokenBudget;
import java.util.List;

/**
 * The input of one tool call. Thread-safe, because nothing changes its arguments.
 *
 * @param arguments checked, and without {@code tier}
 * @param serverUrl the scheme and the host by which the client has reached the server, without a slash at the end
 */
public record McpToolInput(
        ObjectNode arguments, OutputDetailLevel tier, String serverUrl, RedactionSettings redaction) {
    /** An argument as text; empty if it was not given. */
    public String text(String name) {
        return arguments.path(name).asText("");
    }

    /** The absolute address of a page of the console, with alternating names and values of its parameters. */
    public String link(String page, String... parameters) {
        return serverUrl + ConsoleLinks.page(page, parameters);
    }

    /** Fits an unpaged result to the budget. */
    ObjectNode fitToBudget(ObjectNode result) {
        return fitToBudget(result, tier.tokensMax());
    }

    ObjectNode fitToBudget(ObjectNode result, int budget) {
        return TokenBudget.of(result, tier, budget, "", null).json().remove(List.of("cursor", "more"));
    }
}
