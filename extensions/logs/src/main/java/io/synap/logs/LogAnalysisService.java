package io.synap.logs;

import io.synap.client.SynapClient;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.storage.ExtensionHistory;
import io.synap.extension.storage.ExtensionStorageBudget;
import io.synap.logs.admin.benchmark.BuiltInBenchmarkCommands;
import io.synap.logs.admin.project.LogFormatCommands;
import io.synap.logs.admin.project.LogProjectCommands;
import io.synap.logs.analysis.anomaly.AnomalyCommands;
import io.synap.logs.analysis.anomaly.LogScanExecutor;
import io.synap.logs.analysis.classify.ClassificationCommands;
import io.synap.logs.analysis.correlation.CorrelationCommands;
import io.synap.logs.analysis.duration.BottleneckCommands;
import io.synap.logs.analysis.knowledge.KnowledgeCommands;
import io.synap.logs.analysis.knowledge.KnowledgeSuggester;
import io.synap.logs.analysis.patterncommand.LogPatternCommands;
import io.synap.logs.analysis.report.LogAnalysisCommands;
import io.synap.logs.assistant.AssistantCommands;
import io.synap.logs.assistant.ai.AiGateway;
import io.synap.logs.assistant.context.PromptContextCommands;
import io.synap.logs.assistant.ticket.LogTicketCommands;
import io.synap.logs.export.LogExportCommands;
import io.synap.logs.export.ReportExporter;
import io.synap.logs.export.share.ShareLinkCommands;
import io.synap.logs.export.share.SharePasswordHasher;
import io.synap.logs.ingest.shipper.LogLineIngestCommands;
import io.synap.logs.ingest.source.LogSourceCommands;
import io.synap.logs.ingest.source.LogSourceSupervisor;
import io.synap.logs.ingest.source.LogSourceTransport;
import io.synap.logs.ingest.upload.FileUploadCommands;
import io.synap.logs.mining.worker.LogMiningWorker;
import io.synap.logs.query.index.LogSearchIndex;
import io.synap.logs.query.loki.LokiApi;
import io.synap.logs.query.records.LogRecordCommands;
import io.synap.logs.query.search.FullTextSearchCommands;
import io.synap.logs.query.search.SavedSearches;
import io.synap.logs.query.semantic.SemanticPatternSearch;
import io.synap.logs.query.semantic.SemanticSearchCommands;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogAnalysisSettings;
import io.synap.logs.store.LogHistoryQuota;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import java.time.Clock;
import org.jspecify.annotations.Nullable;

/** Log analysis in a server: its commands, and on a primary the sources and the worker. Thread-safe. */
public final class LogAnalysisService implements ExtensionService {
    private final LogProjectStore store;
    private final LogSearchIndex index;
    private final LogSourceSupervisor sources;
    private final LogAnalysisCommands analyses;
    private final AiGateway ai;
    private final LogProjectCommands projects;
    private final LogLineIngestCommands shippers;
    private final SemanticPatternSearch meaning;
    private final KnowledgeSuggester knowledge;
    private final BuiltInBenchmarkCommands benchmarks;
    private volatile @Nullable LogMiningWorker worker;

    /** Guarded by this. */
    private @Nullable LogHistoryQuota quota;

    /** Starts nothing. */
    LogAnalysisService(ExtensionContext context, ExtensionHandler.Registry handlers) {
        SynapClient client = context.get(SynapClient.class);
        store = new LogProjectStore(
                client,
                new ProjectMetadataStore(client),
                context.get(LogAnalysisSettings.class),
                context.get(ExtensionStorageBudget.class),
                context.get(ExtensionHistory.class),
                context.get(LogAnalysisCounters.class),
                context.get(Clock.class));
        index = new LogSearchIndex(store);
        sources = new LogSourceSupervisor(store, context.get(LogSourceTransport.class));
        meaning = new SemanticPatternSearch(store);
        new SemanticSearchCommands(meaning).register(handlers);
        knowledge = new KnowledgeSuggester(store, meaning::encoder);
        new KnowledgeCommands(store, knowledge).register(handlers);
        ai = new AiGateway(store, context.get(HttpAndMailTransport.class));
        ai.register(handlers);
        new LogSourceCommands(store, sources).register(handlers);
        FileUploadCommands files = new FileUploadCommands(store, () -> worker != null);
        files.register(handlers);
        new LogFormatCommands(store).register(handlers);
        new LogPatternCommands(store).register(handlers);
        new ClassificationCommands(store).register(handlers);
        LogScanExecutor calculations = new LogScanExecutor(store);
        new AnomalyCommands(store, calculations).register(handlers);
        new CorrelationCommands(store, calculations).register(handlers);
        new LogRecordCommands(store).register(handlers);
        FullTextSearchCommands searches = new FullTextSearchCommands(store, index, meaning);
        searches.register(handlers);
        new SavedSearches(store, searches).register(handlers);
        new LokiApi(store, index).register(handlers);
        analyses = new LogAnalysisCommands(store, context.get(CompletionNotifier.class), calculations);
        analyses.register(handlers);
        new PromptContextCommands(store).register(handlers);
        new LogTicketCommands(store).register(handlers);
        new BottleneckCommands(store, calculations).register(handlers);
        ReportExporter exports = new ReportExporter(store, knowledge);
        new LogExportCommands(store, index, exports).register(handlers);
        ShareLinkCommands shares = new ShareLinkCommands(store, exports, context.get(SharePasswordHasher.class));
        shares.register(handlers);
        projects = new LogProjectCommands(store, sources, files);
        projects.onRemoval(knowledge::forget);
        projects.onRemoval(shares::forget);
        projects.register(handlers);
        shippers = new LogLineIngestCommands(store);
        shippers.register(handlers);
        new AssistantCommands(store, ai, meaning, knowledge).register(handlers);
        benchmarks = new BuiltInBenchmarkCommands(store);
        benchmarks.register(handlers);
    }

    public LogProjectCommands projects() {
        return projects;
    }

    public LogLineIngestCommands shippers() {
        return shippers;
    }

    public LogAnalysisCommands analyses() {
        return analyses;
    }

    public AiGateway ai() {
        return ai;
    }

    public LogProjectStore store() {
        return store;
    }

    public LogSearchIndex index() {
        return index;
    }

    @Override
    public synchronized void start() {
        if (worker == null) {
            LogAnalysisSettings settings = store.settings();
            worker = new LogMiningWorker(
                    store.client(),
                    settings.workerThreads(),
                    settings.memoryBytesMax(),
                    store.capacity(),
                    store.counters());
            quota = new LogHistoryQuota(store);
            quota.start();
        }
        analyses.start();
        sources.start();
        index.start();
        benchmarks.start();
    }

    @Override
    public synchronized void stop() {
        benchmarks.stop();
        analyses.stop();
        sources.stop();
        if (quota != null) {
            quota.close();
            quota = null;
        }
        if (worker != null) {
            worker.close();
            worker = null;
        }
    }

    @Override
    public void standBy() {
        index.start();
    }

    @Override
    public void close() {
        knowledge.close();
        meaning.close();
        index.close();
    }
}
