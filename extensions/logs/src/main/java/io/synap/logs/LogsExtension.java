package io.synap.logs;

import static io.synap.extension.storage.ExtensionStorageFlag.ACTIVATES;
import static io.synap.extension.storage.ExtensionStorageFlag.BACKLOG_SHARE;
import static io.synap.extension.storage.ExtensionStorageFlag.COPIED_TO_HEAP;
import static io.synap.extension.storage.ExtensionStorageFlag.RESULTS;
import static io.synap.extension.storage.ExtensionStorageFlag.STATE_SHARE;

import io.synap.extension.Extension;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.logs.descriptor.AiProviderDescriptors;
import io.synap.logs.descriptor.AssistantDescriptors;
import io.synap.logs.descriptor.BenchmarkDescriptors;
import io.synap.logs.descriptor.ClassificationDescriptors;
import io.synap.logs.descriptor.FileUploadDescriptors;
import io.synap.logs.descriptor.KnowledgeDescriptors;
import io.synap.logs.descriptor.LogAnalysisDescriptors;
import io.synap.logs.descriptor.LogExportDescriptors;
import io.synap.logs.descriptor.LogFindingDescriptors;
import io.synap.logs.descriptor.LogFormatDescriptors;
import io.synap.logs.descriptor.LogIngestDescriptors;
import io.synap.logs.descriptor.LogPatternDescriptors;
import io.synap.logs.descriptor.LogProjectDescriptors;
import io.synap.logs.descriptor.LogSearchDescriptors;
import io.synap.logs.descriptor.LogSourceDescriptors;
import io.synap.logs.descriptor.LokiDescriptors;
import io.synap.logs.descriptor.ShareLinkDescriptors;
import io.synap.logs.descriptor.TicketDescriptors;
import io.synap.logs.export.share.ShareLinkPages;
import io.synap.logs.query.loki.LokiApi;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Log analysis, and the projects in which the other extensions keep their data. Stateless. */
public final class LogsExtension implements Extension {
    @Override
    public List<CommandSpec> commands() {
        return CommandGroup.commandsOf(
                LogProjectDescriptors.ALL,
                FileUploadDescriptors.ALL,
                LogIngestDescriptors.ALL,
                LogSourceDescriptors.ALL,
                LogFormatDescriptors.ALL,
                LogPatternDescriptors.ALL,
                ClassificationDescriptors.ALL,
                KnowledgeDescriptors.ALL,
                LogSearchDescriptors.ALL,
                LokiDescriptors.ALL,
                LogFindingDescriptors.ALL,
                LogAnalysisDescriptors.ALL,
                TicketDescriptors.ALL,
                LogExportDescriptors.ALL,
                ShareLinkDescriptors.ALL,
                AiProviderDescriptors.ALL,
                AssistantDescriptors.ALL,
                BenchmarkDescriptors.ALL);
    }

    @Override
    public Map<String, Set<ExtensionStorageFlag>> reservedNames() {
        return Map.of(
                "catalogue", Set.of(ACTIVATES, COPIED_TO_HEAP),
                "input", Set.of(BACKLOG_SHARE),
                "records", Set.of(RESULTS),
                "state", Set.of(STATE_SHARE, RESULTS));
    }

    @Override
    public List<ExtensionMetrics> newMetrics() {
        return List.of(new LogAnalysisCounters());
    }

    @Override
    public ExtensionService newService(ExtensionContext context, ExtensionHandler.Registry handlers) {
        return new LogAnalysisService(context, handlers);
    }

    @Override
    public @Nullable ErrorBody errorBody(String command, ErrorCode code, String detail, boolean isPage) {
        if (code.retryIsSafe() && command.equals(LogIngestDescriptors.BULK.name())) {
            // Respond in plain text, because rsyslog drops its lines when the error body is JSON.
            return new ErrorBody(detail + "\n", "");
        }
        if (command.startsWith(LokiApi.PREFIX)) {
            // Grafana and logcli show the body as it is.
            return new ErrorBody(detail + " (" + code.name() + ")\n", "");
        }
        return isPage ? new ErrorBody(ShareLinkPages.error(code, detail), ShareLinkPages.POLICY) : null;
    }
}
