package io.synap.logs;

import io.synap.client.SynapClient;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.http.OutboundTransport;
import io.synap.extension.storage.StorageBudget;
import io.synap.logs.admin.benchmark.BuiltInBenchmarkCommands;
import io.synap.logs.admin.project.ProjectCommands;
import io.synap.logs.analysis.anomaly.AnomalyCommands;
import io.synap.logs.analysis.anomaly.FullScanRunner;
import io.synap.logs.analysis.classify.ClassificationCommands;
import io.synap.logs.analysis.correlation.CorrelationCommands;
import io.synap.logs.analysis.duration.BottleneckCommands;
import io.synap.logs.analysis.knowledge.KnowledgeCommands;
import io.synap.logs.analysis.knowledge.KnowledgeSuggester;
import io.synap.logs.analysis.patterncommand.PatternCommands;
import io.synap.logs.analysis.report.AnalysisCommands;
import io.synap.logs.assistant.AssistantCommands;
import io.synap.logs.assistant.ai.AiGateway;
import io.synap.logs.assistant.context.PromptContextCommands;
import io.synap.logs.assistant.ticket.LogTicketCommands;
import io.synap.logs.export.ExportCommands;
import io.synap.logs.export.ReportExporter;
import io.synap.logs.export.share.ShareLinkCommands;
import io.synap.logs.export.share.SharePasswordHasher;
import io.synap.logs.ingest.shipper.LogLineIngestCommands;
import io.synap.logs.ingest.source.LogSourceCommands;
import io.synap.logs.ingest.source.LogSourceNetwork;
import io.synap.logs.ingest.source.LogSourceSupervisor;
import io.synap.logs.ingest.upload.FileUploadCommands;
import io.synap.logs.mining.worker.LogMiningWorker;
import io.synap.logs.query.index.LogIndex;
import io.synap.logs.query.loki.LokiApi;
import io.synap.logs.query.records.LogRecordCommands;
import io.synap.logs.query.search.SavedSearches;
import io.synap.logs.query.search.SearchCommands;
import io.synap.logs.query.semantic.SemanticPatternSearch;
import io.synap.logs.query.semantic.SemanticSearchCommands;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogAnalysisSettings;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.MetadataStore;
import java.time.Clock;
import org.jspecify.annotations.Nullable;

/** Log analysis in a server: its commands, and on a primary the sources and the worker. Thread-safe. */
public final class LogAnalysis implements ExtensionService {
    private final LogProjectStore store;
    private final LogIndex index;
    private final LogSourceSupervisor sources;
    private final AnalysisCommands analyses;
    private final AiGateway ai;
    private final ProjectCommands projects;
    private final LogLineIngestCommands shippers;
    private final SemanticPatternSearch meaning;
    private final KnowledgeSuggester knowledge;
    private final BuiltInBenchmarkCommands benchmarks;
    private volatile @Nullable LogMiningWorker worker;

    /** Starts nothing. */
    LogAnalysis(ExtensionContext context, ExtensionHandler.Registry handlers) {
        SynapClient client = context.get(SynapClient.class);
        store = new LogProjectStore(
                client,
                new MetadataStore(client),
                context.get(LogAnalysisSettings.class),
                context.get(StorageBudget.class),
                context.get(LogAnalysisCounters.class),
                context.get(Clock.class));
        index = new LogIndex(store);
        sources = new LogSourceSupervisor(store, context.get(LogSourceNetwork.class));
        meaning = new SemanticPatternSearch(store);
        new SemanticSearchCommands(meaning).register(handlers);
        knowledge = new KnowledgeSuggester(store, meaning::encoder);
        new KnowledgeCommands(store, knowledge).register(handlers);
        ai = new AiGateway(store, context.get(OutboundTransport.class));
        ai.register(handlers);
        new LogSourceCommands(store, sources).register(handlers);
        FileUploadCommands files = new FileUploadCommands(store, () -> worker != null);
        files.register(handlers);
        new PatternCommands(store).register(handlers);
        new ClassificationCommands(store).register(handlers);
        FullScanRunner calculations = new FullScanRunner(store);
        new AnomalyCommands(store, calculations).register(handlers);
        new CorrelationCommands(store, calculations).register(handlers);
        new LogRecordCommands(store).register(handlers);
        SearchCommands searches = new SearchCommands(store, index, meaning);
        searches.register(handlers);
        new SavedSearches(store, searches).register(handlers);
        new LokiApi(store, index).register(handlers);
        analyses = new AnalysisCommands(store, context.get(CompletionNotifier.class), calculations);
        analyses.register(handlers);
        new PromptContextCommands(store).register(handlers);
        new LogTicketCommands(store).register(handlers);
        new BottleneckCommands(store, calculations).register(handlers);
        ReportExporter exports = new ReportExporter(store, knowledge);
        new ExportCommands(store, exports).register(handlers);
        ShareLinkCommands shares = new ShareLinkCommands(store, exports, context.get(SharePasswordHasher.class));
        shares.register(handlers);
        projects = new ProjectCommands(store, sources, files);
        projects.onRemoval(knowledge::forget);
        projects.onRemoval(shares::forget);
        projects.register(handlers);
        shippers = new LogLineIngestCommands(store);
        shippers.register(handlers);
        new AssistantCommands(store, ai, meaning, knowledge).register(handlers);
        benchmarks = new BuiltInBenchmarkCommands(store);
        benchmarks.register(handlers);
    }

    public ProjectCommands projects() {
        return projects;
    }

    public LogLineIngestCommands shippers() {
        return shippers;
    }

    public AnalysisCommands analyses() {
        return analyses;
    }

    public AiGateway ai() {
        return ai;
    }

    public LogProjectStore store() {
        return store;
    }

    public LogIndex index() {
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
