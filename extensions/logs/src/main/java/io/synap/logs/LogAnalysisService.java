package io.synap.logs;

import io.synap.client.SynapClient;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.GrantorCheck;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.job.BuiltInJobs;
import io.synap.extension.storage.ExtensionHistory;
import io.synap.extension.storage.ExtensionStorageBudget;
import io.synap.logs.admin.benchmark.BuiltInBenchmarkCommands;
import io.synap.logs.admin.project.LogFormatCommands;
import io.synap.logs.admin.project.LogMaintenanceJobs;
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

/**
 * Wires the components of log analysis together and controls their lifecycle.
 *
 * <p>The constructor registers all command handlers on top of one {@link LogProjectStore}, but starts nothing. Projects
 * are stored in the server's own rooms through a {@link SynapClient}, so they are persisted and replicated like other
 * data.
 *
 * <p>Sources, uploads and log shippers append raw lines to a project's input room. The {@link LogMiningWorker} parses
 * the lines, mines patterns, and writes the records and state rooms. Queries, analyses and exports read those rooms.
 * The {@link LogSearchIndex} is a local cache of the records.
 *
 * <p>Background work follows the node's role:
 *
 * <ul>
 *   <li>{@link #start} runs on a primary. It starts the worker, the disk quota, analyses, sources and the index, and
 *       rolls back interrupted uploads.
 *   <li>{@link #stop} stops all of these except the index. The service can be started again.
 *   <li>{@link #standBy} starts only the index.
 *   <li>{@link #close} closes the index, semantic search and knowledge suggestions.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class LogAnalysisService implements ExtensionService {
    private final LogProjectStore store;
    private final LogSearchIndex index;
    private final LogSourceSupervisor sources;
    private final LogAnalysisCommands analyses;
    private final AiGateway ai;
    private final LogProjectCommands projects;
    private final FileUploadCommands files;
    private final LogLineIngestCommands ingestCommands;
    private final SemanticPatternSearch semanticSearch;
    private final KnowledgeSuggester knowledge;
    private final BuiltInBenchmarkCommands benchmarks;
    private volatile @Nullable LogMiningWorker worker;

    /** Guarded by this. */
    private @Nullable LogHistoryQuota quota;

    /** Creates the components and registers their command handlers, without starting background work. */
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
        semanticSearch = new SemanticPatternSearch(store);
        new SemanticSearchCommands(semanticSearch).register(handlers);
        knowledge = new KnowledgeSuggester(store, semanticSearch::encoder);
        new KnowledgeCommands(store, knowledge).register(handlers);
        ai = new AiGateway(store, context.get(HttpAndMailTransport.class));
        ai.register(handlers);
        new LogSourceCommands(store, sources).register(handlers);
        files = new FileUploadCommands(store, () -> worker != null, index::eraseDeleted);
        files.register(handlers);
        new LogFormatCommands(store).register(handlers);
        new LogPatternCommands(store).register(handlers);
        ClassificationCommands classifications = new ClassificationCommands(store);
        classifications.register(handlers);
        LogScanExecutor scanExecutor = new LogScanExecutor(store);
        new AnomalyCommands(store, scanExecutor).register(handlers);
        new CorrelationCommands(store, scanExecutor).register(handlers);
        new LogRecordCommands(store).register(handlers);
        FullTextSearchCommands searches = new FullTextSearchCommands(store, index, semanticSearch);
        searches.register(handlers);
        new SavedSearches(store, searches).register(handlers);
        new LokiApi(store, index).register(handlers);
        analyses = new LogAnalysisCommands(store, context.get(CompletionNotifier.class), scanExecutor);
        analyses.register(handlers);
        new PromptContextCommands(store).register(handlers);
        LogTicketCommands tickets = new LogTicketCommands(store);
        tickets.register(handlers);
        // A ticket keeps the evidence of an analysis that still exists, so the analyses go first.
        files.addRemovalListener(analyses::removeAnalysesOf);
        files.addRemovalListener(classifications::removeCorrectionsOf);
        files.addRemovalListener(tickets::removeEvidenceOf);
        new BottleneckCommands(store, scanExecutor).register(handlers);
        ReportExporter exports = new ReportExporter(store, knowledge);
        new LogExportCommands(store, index, exports).register(handlers);
        ShareLinkCommands shares = new ShareLinkCommands(
                store, exports, context.get(SharePasswordHasher.class), context.get(GrantorCheck.class));
        shares.register(handlers);
        projects = new LogProjectCommands(store, sources, files);
        projects.addRemovalListener(knowledge::removeProject);
        projects.addRemovalListener(shares::removeProject);
        projects.register(handlers);
        new LogMaintenanceJobs(store, projects).register(context.get(BuiltInJobs.class));
        ingestCommands = new LogLineIngestCommands(store);
        ingestCommands.register(handlers);
        new AssistantCommands(store, ai, semanticSearch, knowledge).register(handlers);
        benchmarks = new BuiltInBenchmarkCommands(store);
        benchmarks.register(handlers);
    }

    public LogProjectCommands projects() {
        return projects;
    }

    public FileUploadCommands files() {
        return files;
    }

    public LogLineIngestCommands ingestCommands() {
        return ingestCommands;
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
                    store.storageBudget(),
                    store.counters());
            quota = new LogHistoryQuota(store);
            quota.start();
        }
        files.start();
        analyses.start();
        sources.startAll();
        index.start();
        benchmarks.start();
    }

    @Override
    public synchronized void stop() {
        benchmarks.stop();
        analyses.stop();
        sources.stopAll();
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
        semanticSearch.close();
        index.close();
    }
}
