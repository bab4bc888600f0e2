package io.synap.logs.assistant.context;

import static io.synap.extension.command.ExtensionCommandFields.CURSOR;
import static io.synap.logs.descriptor.TicketDescriptors.TICKET_ANALYSIS;
import static io.synap.logs.descriptor.TicketDescriptors.TIER;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.ConsoleLinks;
import io.synap.extension.tokenbudget.OutputDetailLevel;
import io.synap.extension.tokenbudget.TokenBudget;
import io.synap.logs.analysis.report.CompletedAnalysis;
import io.synap.logs.descriptor.TicketDescriptors;
import io.synap.logs.store.LogProjectStore;
import java.util.function.Predicate;

/** Returns an analysis' context within a token budget. Thread-safe. */
public final class PromptContextCommands {
    /** Tokens reserved for a caller that prepends the server's origin to the link. */
    private static final int ORIGIN_TOKENS = 40;

    private final LogProjectStore store;

    public PromptContextCommands(LogProjectStore store) {
        this.store = store;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(TicketDescriptors.CONTEXT, this::get);
    }

    private ExtensionReply get(ExtensionRequest request) {
        OutputDetailLevel tier = OutputDetailLevel.of(request.text(TIER, OutputDetailLevel.STANDARD.text()));
        String cursor = request.has(CURSOR) ? request.text(CURSOR) : null;
        // A cursor stays pinned to its analysis, even if a newer one completes.
        String cursorAnalysisId =
                cursor == null ? "" : cursor.substring(0, Math.max(0, cursor.indexOf(TokenBudget.CURSOR_SEPARATOR)));
        Predicate<String> mayReadRoom = request.caller()::mayReadRoom;
        String id = CompletedAnalysis.selectId(
                store, request.project(), request.text(TICKET_ANALYSIS, cursorAnalysisId), mayReadRoom);
        AnalysisPromptContext context = AnalysisPromptContext.of(store, request.project(), id, mayReadRoom);
        ObjectNode evidence = context.evidence(tier, store.newRedactor());
        if (id.isEmpty()) {
            evidence.put(
                    "advice",
                    evidence.path("records").asLong() == 0
                            ? "The project has no records. Upload a file or add a source."
                            : "No analysis is completed; these are the most severe patterns so far. Start an analysis"
                                    + " for anomalies, correlations and bottlenecks.");
        } else if (evidence.has(AnalysisPromptContext.UNLISTED_PATTERNS_FIELD)) {
            evidence.put("advice", "The tier full has up to 2,000 patterns, and the list of patterns has all.");
        }
        String path = ConsoleLinks.path(request.project(), id.isEmpty() ? "patterns" : "analyses", "analysis", id);
        String link = request.publicUrl(store.settings().links(), path);
        int budget = tier.tokensMax() - (link.equals(path) ? ORIGIN_TOKENS : 0);
        return ExtensionReply.of(TokenBudget.of(evidence.put("link", link), tier, budget, id, cursor)
                .json());
    }
}
