package io.synap.logs;

import static io.synap.extension.storage.StorageTrait.ACTIVATES;
import static io.synap.extension.storage.StorageTrait.BACKLOG_SHARE;
import static io.synap.extension.storage.StorageTrait.COPIED_TO_HEAP;
import static io.synap.extension.storage.StorageTrait.RESULTS;
import static io.synap.extension.storage.StorageTrait.SECRET;
import static io.synap.extension.storage.StorageTrait.STATE_SHARE;

import io.synap.extension.Extension;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.LogCommand;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.StorageTrait;
import io.synap.logs.admin.benchmark.BuiltInBenchmarkCommands;
import io.synap.logs.admin.project.ProjectCommands;
import io.synap.logs.analysis.anomaly.AnomalyCommands;
import io.synap.logs.analysis.classify.ClassificationCommands;
import io.synap.logs.analysis.correlation.CorrelationCommands;
import io.synap.logs.analysis.duration.BottleneckCommands;
import io.synap.logs.analysis.knowledge.KnowledgeCommands;
import io.synap.logs.analysis.patterncommand.PatternCommands;
import io.synap.logs.analysis.report.AnalysisCommands;
import io.synap.logs.assistant.AssistantCommands;
import io.synap.logs.assistant.ai.AiGateway;
import io.synap.logs.assistant.context.PromptContextCommands;
import io.synap.logs.assistant.ticket.LogTicketCommands;
import io.synap.logs.export.ExportCommands;
import io.synap.logs.export.share.ShareLinkCommands;
import io.synap.logs.export.share.ShareLinkPages;
import io.synap.logs.ingest.shipper.LogLineIngestCommands;
import io.synap.logs.ingest.source.LogSourceCommands;
import io.synap.logs.ingest.upload.FileUploadCommands;
import io.synap.logs.query.loki.LokiApi;
import io.synap.logs.query.records.LogRecordCommands;
import io.synap.logs.query.search.SavedSearches;
import io.synap.logs.query.search.SearchCommands;
import io.synap.logs.query.semantic.SemanticSearchCommands;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.protocol.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Log analysis, and the projects in which the other extensions keep their data. Stateless. */
public final class LogsExtension implements Extension {
    @Override
    public List<LogCommand> commands() {
        return Stream.of(
                        ProjectCommands.COMMANDS,
                        FileUploadCommands.COMMANDS,
                        SemanticSearchCommands.COMMANDS,
                        PatternCommands.COMMANDS,
                        ClassificationCommands.COMMANDS,
                        KnowledgeCommands.COMMANDS,
                        LogRecordCommands.COMMANDS,
                        SearchCommands.COMMANDS,
                        SavedSearches.COMMANDS,
                        LokiApi.COMMANDS,
                        AnalysisCommands.COMMANDS,
                        PromptContextCommands.COMMANDS,
                        LogTicketCommands.COMMANDS,
                        BottleneckCommands.COMMANDS,
                        ExportCommands.COMMANDS,
                        ShareLinkCommands.COMMANDS,
                        AnomalyCommands.COMMANDS,
                        CorrelationCommands.COMMANDS,
                        LogLineIngestCommands.COMMANDS,
                        LogSourceCommands.COMMANDS,
                        AiGateway.COMMANDS,
                        AssistantCommands.COMMANDS,
                        BuiltInBenchmarkCommands.COMMANDS)
                .flatMap(List::stream)
                .toList();
    }

    @Override
    public Map<String, Set<StorageTrait>> reservedNames() {
        return Map.of(
                "catalogue", Set.of(ACTIVATES, SECRET, COPIED_TO_HEAP),
                "shares", Set.of(SECRET),
                "input", Set.of(BACKLOG_SHARE),
                "records", Set.of(RESULTS),
                "state", Set.of(STATE_SHARE, RESULTS));
    }

    @Override
    public List<ExtensionMetrics> newMetrics() {
        return List.of(new LogAnalysisCounters());
    }

    @Override
    public ExtensionService newService(ExtensionContext context) {
        return new LogAnalysis(context);
    }

    @Override
    public @Nullable ErrorBody errorBody(String command, ErrorCode code, String detail, boolean isPage) {
        if (code.retryIsSafe() && command.equals(LogLineIngestCommands.BULK_NAME)) {
            // rsyslog would drop its lines after JSON.
            return new ErrorBody(detail + "\n", "");
        }
        if (command.startsWith(LokiApi.PREFIX)) {
            // Grafana and logcli show the body as it is.
            return new ErrorBody(detail + " (" + code.name() + ")\n", "");
        }
        return isPage ? new ErrorBody(ShareLinkPages.error(code, detail), ShareLinkPages.POLICY) : null;
    }
}
