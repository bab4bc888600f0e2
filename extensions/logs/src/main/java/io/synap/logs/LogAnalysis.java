package io.synap.logs;

import io.synap.logs.assistant.ai.AiGateway;
import io.synap.alerting.rule.AlertService;
import io.synap.extension.metrics.ServerMetricSource;
import io.synap.logs.analysis.anomaly.AnomalyCommands;
import io.synap.logs.analysis.anomaly.FullScanRunner;
import io.synap.logs.assistant.AssistantCommands;
import io.synap.logs.admin.benchmark.BuiltInBenchmarkCommands;
import io.synap.logs.analysis.classify.ClassificationCommands;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ExtensionHandler;
import io.synap.logs.assistant.context.PromptContextCommands;
import io.synap.logs.analysis.correlation.CorrelationCommands;
import io.synap.logs.analysis.duration.BottleneckCommands;
import io.synap.logs.export.ExportCommands;
import io.synap.logs.export.ReportExporter;
import io.synap.monitoring.geo.GeoLocator;
import io.synap.logs.query.index.LogIndex;
import io.synap.jobs.JobService;
import io.synap.logs.analysis.knowledge.KnowledgeCommands;
import io.synap.logs.analysis.knowledge.KnowledgeSuggester;
import io.synap.logs.query.loki.LokiApi;
import io.synap.logs.query.semantic.SemanticPatternSearch;
import io.synap.logs.query.semantic.SemanticSearchCommands;
import io.synap.extension.http.OutboundTransport;
import io.synap.logs.analysis.patterncommand.PatternCommands;
import io.synap.logs.admin.project.ProjectCommands;
import io.synap.logs.query.records.LogRecordCommands;
import io.synap.monitoring.replay.RequestReplayCommands;
import io.synap.monitoring.replay.RequestSnapshotStore;
import io.synap.logs.analysis.report.AnalysisCommands;
import io.synap.monitoring.request.RequestRecordCommands;
import io.synap.logs.query.search.SavedSearches;
import io.synap.logs.query.search.SearchCommands;
import io.synap.logs.export.share.ShareLinkCommands;
import io.synap.logs.export.share.SharePasswordHasher;
import io.synap.logs.ingest.shipper.LogLineIngestCommands;
import io.synap.monitoring.ingest.RequestIngestCommands;
import io.synap.logs.ingest.source.LogSourceCommands;
import io.synap.logs.ingest.source.LogSourceNetwork;
import io.synap.logs.ingest.source.LogSourceSupervisor;
import io.synap.logs.store.LogAnalysisCounters;
import io.synap.logs.store.LogAnalysisSettings;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.MetadataStore;
import io.synap.extension.storage.StorageBudget;
import io.synap.logs.assistant.ticket.LogTicketCommands;
import io.synap.monitoring.trace.TraceCommands;
import io.synap.logs.ingest.upload.FileUploadCommands;
import io.synap.monitoring.window.RequestMetricCommands;
import io.synap.monitoring.window.RequestRollupWorker;
import io.synap.logs.mining.worker.LogMiningWorker;
import io.synap.client.SynapClient;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Log analysis in a server: its commands, and on a primary the sources and the worker. Thread-safe. */
public final class LogAnalysis implements AutoCloseable {
    private final LogProjectStore store;
    private final LogIndex index;
    private final LogSourceSupervisor sources;
    private final AnalysisCommands analyses;
    private final AlertService alerts;
    private final RequestRollupWorker windows;
    private final AiGateway ai;
    private final GeoLocator geoLocator;
    private final SemanticPatternSearch meaning;
    private final KnowledgeSuggester knowledge;
    private final JobService jobs;
    private final RequestSnapshotStore snapshots;
    private final BuiltInBenchmarkCommands benchmarks;
    private final Map<LogCommand, ExtensionHandler> handlers = new HashMap<>();
    private volatile @Nullable LogMiningWorker worker;

    /** Starts nothing. */
    public LogAnalysis(
            SynapClient client,
            LogAnalysisSettings settings,
            StorageBudget capacity,
            LogSourceNetwork network,
            OutboundTransport outboundTransport,
            CompletionNotifier reports,
            SharePasswordHasher passwords,
            ServerMetricSource figures,
            LogAnalysisCounters counters,
            Clock clock) {
        store = new LogProjectStore(client, new MetadataStore(client), settings, capacity, counters, clock);
        index = new LogIndex(store);
        sources = new LogSourceSupervisor(store, network);
        snapshots = new RequestSnapshotStore(store);
        handlers.putAll(new RequestReplayCommands(store, snapshots, outboundTransport).handlers());
        meaning = new SemanticPatternSearch(store);
        handlers.putAll(new SemanticSearchCommands(meaning).handlers());
        knowledge = new KnowledgeSuggester(store, meaning::encoder);
        handlers.putAll(new KnowledgeCommands(store, knowledge).handlers());
        alerts = new AlertService(store, index, outboundTransport, figures);
        handlers.putAll(alerts.handlers());
        windows = new RequestRollupWorker(store);
        handlers.putAll(new RequestMetricCommands(store).handlers());
        ai = new AiGateway(store, outboundTransport);
        handlers.putAll(ai.handlers());
        handlers.putAll(new LogSourceCommands(store, sources).handlers());
        FileUploadCommands files = new FileUploadCommands(store, () -> worker != null);
        handlers.putAll(files.handlers());
        handlers.putAll(new PatternCommands(store).handlers());
        handlers.putAll(new ClassificationCommands(store).handlers());
        FullScanRunner calculations = new FullScanRunner(store);
        handlers.putAll(new AnomalyCommands(store, calculations).handlers());
        handlers.putAll(new CorrelationCommands(store, calculations).handlers());
        handlers.putAll(new LogRecordCommands(store).handlers());
        SearchCommands searches = new SearchCommands(store, index, meaning);
        handlers.putAll(searches.handlers());
        handlers.putAll(new SavedSearches(store, searches).handlers());
        handlers.putAll(new LokiApi(store, index).handlers());
        analyses = new AnalysisCommands(store, reports, calculations);
        handlers.putAll(analyses.handlers());
        handlers.putAll(new PromptContextCommands(store).handlers());
        handlers.putAll(new LogTicketCommands(store).handlers());
        handlers.putAll(new BottleneckCommands(store, calculations).handlers());
        ReportExporter exports = new ReportExporter(store, knowledge);
        handlers.putAll(new ExportCommands(store, exports).handlers());
        ShareLinkCommands shares = new ShareLinkCommands(store, exports, passwords);
        handlers.putAll(shares.handlers());
        ProjectCommands projects = new ProjectCommands(store, sources, files, alerts, knowledge, shares);
        handlers.putAll(projects.handlers());
        jobs = new JobService(
                store, outboundTransport, reports, new JobService.Parts(windows::process, projects::removeIf));
        handlers.putAll(jobs.handlers());
        handlers.putAll(new TraceCommands(store, index, snapshots, jobs).handlers());
        LogLineIngestCommands shippers = new LogLineIngestCommands(store);
        handlers.putAll(shippers.handlers());
        geoLocator = new GeoLocator(
                settings.monitor().geoHeader(), settings.monitor().geoFile());
        handlers.putAll(new RequestIngestCommands(store, shippers, geoLocator, snapshots).handlers());
        handlers.putAll(new RequestRecordCommands(store).handlers());
        handlers.putAll(new AssistantCommands(store, ai, meaning, knowledge).handlers());
        benchmarks = new BuiltInBenchmarkCommands(store);
        handlers.putAll(benchmarks.handlers());
    }

    /** All commands, for the server's catalogue. */
    public static List<LogCommand> commands() {
        List<LogCommand> all = new ArrayList<>();
        all.addAll(ProjectCommands.COMMANDS);
        all.addAll(FileUploadCommands.COMMANDS);
        all.addAll(SemanticSearchCommands.COMMANDS);
        all.addAll(PatternCommands.COMMANDS);
        all.addAll(ClassificationCommands.COMMANDS);
        all.addAll(KnowledgeCommands.COMMANDS);
        all.addAll(LogRecordCommands.COMMANDS);
        all.addAll(SearchCommands.COMMANDS);
        all.addAll(SavedSearches.COMMANDS);
        all.addAll(LokiApi.COMMANDS);
        all.addAll(AnalysisCommands.COMMANDS);
        all.addAll(PromptContextCommands.COMMANDS);
        all.addAll(LogTicketCommands.COMMANDS);
        all.addAll(BottleneckCommands.COMMANDS);
        all.addAll(ExportCommands.COMMANDS);
        all.addAll(ShareLinkCommands.COMMANDS);
        all.addAll(AnomalyCommands.COMMANDS);
        all.addAll(CorrelationCommands.COMMANDS);
        all.addAll(LogLineIngestCommands.COMMANDS);
        all.addAll(RequestIngestCommands.COMMANDS);
        all.addAll(RequestRecordCommands.COMMANDS);
        all.addAll(LogSourceCommands.COMMANDS);
        all.addAll(AlertService.COMMANDS);
        all.addAll(RequestMetricCommands.COMMANDS);
        all.addAll(AiGateway.COMMANDS);
        all.addAll(AssistantCommands.COMMANDS);
        all.addAll(RequestReplayCommands.COMMANDS);
        all.addAll(JobService.COMMANDS);
        all.addAll(TraceCommands.COMMANDS);
        all.addAll(BuiltInBenchmarkCommands.COMMANDS);
        return all;
    }

    public ExtensionHandler handler(LogCommand command) {
        return Objects.requireNonNull(handlers.get(command), command.name());
    }

    public AnalysisCommands analyses() {
        return analyses;
    }

    public RequestSnapshotStore snapshots() {
        return snapshots;
    }

    public GeoLocator geoLocator() {
        return geoLocator;
    }

    public JobService jobs() {
        return jobs;
    }

    public AiGateway ai() {
        return ai;
    }

    public AlertService alerts() {
        return alerts;
    }

    public RequestRollupWorker windows() {
        return windows;
    }

    public LogProjectStore store() {
        return store;
    }

    public LogIndex index() {
        return index;
    }

    /** Starts the worker, the sources and the index, when this server may write. Further calls do nothing until {@link #stop}. */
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
        alerts.start();
        jobs.start();
        windows.start();
        benchmarks.start();
    }

    /** Stops the worker and the sources, when this server may no longer write. Commands that read still work. */
    public synchronized void stop() {
        benchmarks.stop();
        jobs.stop();
        analyses.stop();
        alerts.stop();
        windows.stop();
        sources.stop();
        if (worker != null) {
            worker.close();
            worker = null;
        }
    }

    @Override
    public void close() {
        stop();
        knowledge.close();
        meaning.close();
        index.close();
    }
}
