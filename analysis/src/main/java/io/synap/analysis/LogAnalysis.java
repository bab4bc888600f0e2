package io.synap.analysis;

import io.synap.analysis.ai.Ai;
import io.synap.analysis.alert.Alerts;
import io.synap.analysis.alert.ServerFigures;
import io.synap.analysis.anomaly.AnomalyCommands;
import io.synap.analysis.anomaly.Calculations;
import io.synap.analysis.assistant.Assistant;
import io.synap.analysis.benchmark.Benchmarks;
import io.synap.analysis.classify.ClassCommands;
import io.synap.analysis.command.Handler;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Reports;
import io.synap.analysis.context.ContextCommands;
import io.synap.analysis.correlation.CorrelationCommands;
import io.synap.analysis.duration.BottleneckCommands;
import io.synap.analysis.export.ExportCommands;
import io.synap.analysis.export.Exports;
import io.synap.analysis.geo.Geography;
import io.synap.analysis.index.LogIndex;
import io.synap.analysis.job.Jobs;
import io.synap.analysis.knowledge.Knowledge;
import io.synap.analysis.knowledge.KnowledgeCommands;
import io.synap.analysis.loki.LokiApi;
import io.synap.analysis.meaning.MeaningCommands;
import io.synap.analysis.meaning.PatternSearch;
import io.synap.analysis.notification.Outside;
import io.synap.analysis.patterncommand.PatternCommands;
import io.synap.analysis.project.ProjectCommands;
import io.synap.analysis.records.RecordCommands;
import io.synap.analysis.replay.ReplayCommands;
import io.synap.analysis.replay.Snapshots;
import io.synap.analysis.report.AnalysisCommands;
import io.synap.analysis.request.RequestCommands;
import io.synap.analysis.search.SavedSearches;
import io.synap.analysis.search.SearchCommands;
import io.synap.analysis.share.Passwords;
import io.synap.analysis.share.ShareCommands;
import io.synap.analysis.shipper.RequestShippers;
import io.synap.analysis.shipper.Shippers;
import io.synap.analysis.source.Network;
import io.synap.analysis.source.SourceCommands;
import io.synap.analysis.source.Sources;
import io.synap.analysis.store.Capacity;
import io.synap.analysis.store.Catalogue;
import io.synap.analysis.store.LogCounters;
import io.synap.analysis.store.LogSettings;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.ticket.Tickets;
import io.synap.analysis.trace.Traces;
import io.synap.analysis.upload.FileCommands;
import io.synap.analysis.window.MetricCommands;
import io.synap.analysis.window.Windows;
import io.synap.analysis.worker.Worker;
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
    private final LogStore store;
    private final LogIndex index;
    private final Sources sources;
    private final AnalysisCommands analyses;
    private final Alerts alerts;
    private final Windows windows;
    private final Ai ai;
    private final Geography geography;
    private final PatternSearch meaning;
    private final Knowledge knowledge;
    private final Jobs jobs;
    private final Snapshots snapshots;
    private final Benchmarks benchmarks;
    private final Map<LogCommand, Handler> handlers = new HashMap<>();
    private volatile @Nullable Worker worker;

    /** Starts nothing. */
    public LogAnalysis(
            SynapClient client,
            LogSettings settings,
            Capacity capacity,
            Network network,
            Outside outside,
            Reports reports,
            Passwords passwords,
            ServerFigures figures,
            LogCounters counters,
            Clock clock) {
        store = new LogStore(client, new Catalogue(client), settings, capacity, counters, clock);
        index = new LogIndex(store);
        sources = new Sources(store, network);
        snapshots = new Snapshots(store);
        handlers.putAll(new ReplayCommands(store, snapshots, outside).handlers());
        meaning = new PatternSearch(store);
        handlers.putAll(new MeaningCommands(meaning).handlers());
        knowledge = new Knowledge(store, meaning::encoder);
        handlers.putAll(new KnowledgeCommands(store, knowledge).handlers());
        alerts = new Alerts(store, index, outside, figures);
        handlers.putAll(alerts.handlers());
        windows = new Windows(store);
        handlers.putAll(new MetricCommands(store).handlers());
        ai = new Ai(store, outside);
        handlers.putAll(ai.handlers());
        handlers.putAll(new SourceCommands(store, sources).handlers());
        FileCommands files = new FileCommands(store, () -> worker != null);
        handlers.putAll(files.handlers());
        handlers.putAll(new PatternCommands(store).handlers());
        handlers.putAll(new ClassCommands(store).handlers());
        Calculations calculations = new Calculations(store);
        handlers.putAll(new AnomalyCommands(store, calculations).handlers());
        handlers.putAll(new CorrelationCommands(store, calculations).handlers());
        handlers.putAll(new RecordCommands(store).handlers());
        SearchCommands searches = new SearchCommands(store, index, meaning);
        handlers.putAll(searches.handlers());
        handlers.putAll(new SavedSearches(store, searches).handlers());
        handlers.putAll(new LokiApi(store, index).handlers());
        analyses = new AnalysisCommands(store, reports, calculations);
        handlers.putAll(analyses.handlers());
        handlers.putAll(new ContextCommands(store).handlers());
        handlers.putAll(new Tickets(store).handlers());
        handlers.putAll(new BottleneckCommands(store, calculations).handlers());
        Exports exports = new Exports(store, knowledge);
        handlers.putAll(new ExportCommands(store, exports).handlers());
        ShareCommands shares = new ShareCommands(store, exports, passwords);
        handlers.putAll(shares.handlers());
        ProjectCommands projects = new ProjectCommands(store, sources, files, alerts, knowledge, shares);
        handlers.putAll(projects.handlers());
        jobs = new Jobs(store, outside, reports, new Jobs.Parts(windows::process, projects::removeIf));
        handlers.putAll(jobs.handlers());
        handlers.putAll(new Traces(store, index, snapshots, jobs).handlers());
        Shippers shippers = new Shippers(store);
        handlers.putAll(shippers.handlers());
        geography =
                new Geography(settings.monitor().geoHeader(), settings.monitor().geoFile());
        handlers.putAll(new RequestShippers(store, shippers, geography, snapshots).handlers());
        handlers.putAll(new RequestCommands(store).handlers());
        handlers.putAll(new Assistant(store, ai, meaning, knowledge).handlers());
        benchmarks = new Benchmarks(store);
        handlers.putAll(benchmarks.handlers());
    }

    /** All commands, for the server's catalogue. */
    public static List<LogCommand> commands() {
        List<LogCommand> all = new ArrayList<>();
        all.addAll(ProjectCommands.COMMANDS);
        all.addAll(FileCommands.COMMANDS);
        all.addAll(MeaningCommands.COMMANDS);
        all.addAll(PatternCommands.COMMANDS);
        all.addAll(ClassCommands.COMMANDS);
        all.addAll(KnowledgeCommands.COMMANDS);
        all.addAll(RecordCommands.COMMANDS);
        all.addAll(SearchCommands.COMMANDS);
        all.addAll(SavedSearches.COMMANDS);
        all.addAll(LokiApi.COMMANDS);
        all.addAll(AnalysisCommands.COMMANDS);
        all.addAll(ContextCommands.COMMANDS);
        all.addAll(Tickets.COMMANDS);
        all.addAll(BottleneckCommands.COMMANDS);
        all.addAll(ExportCommands.COMMANDS);
        all.addAll(ShareCommands.COMMANDS);
        all.addAll(AnomalyCommands.COMMANDS);
        all.addAll(CorrelationCommands.COMMANDS);
        all.addAll(Shippers.COMMANDS);
        all.addAll(RequestShippers.COMMANDS);
        all.addAll(RequestCommands.COMMANDS);
        all.addAll(SourceCommands.COMMANDS);
        all.addAll(Alerts.COMMANDS);
        all.addAll(MetricCommands.COMMANDS);
        all.addAll(Ai.COMMANDS);
        all.addAll(Assistant.COMMANDS);
        all.addAll(ReplayCommands.COMMANDS);
        all.addAll(Jobs.COMMANDS);
        all.addAll(Traces.COMMANDS);
        all.addAll(Benchmarks.COMMANDS);
        return all;
    }

    public Handler handler(LogCommand command) {
        return Objects.requireNonNull(handlers.get(command), command.name());
    }

    public AnalysisCommands analyses() {
        return analyses;
    }

    public Snapshots snapshots() {
        return snapshots;
    }

    public Geography geography() {
        return geography;
    }

    public Jobs jobs() {
        return jobs;
    }

    public Ai ai() {
        return ai;
    }

    public Alerts alerts() {
        return alerts;
    }

    public Windows windows() {
        return windows;
    }

    public LogStore store() {
        return store;
    }

    public LogIndex index() {
        return index;
    }

    /** Starts the worker, the sources and the index, when this server may write. Further calls do nothing until {@link #stop}. */
    public synchronized void start() {
        if (worker == null) {
            LogSettings settings = store.settings();
            worker = new Worker(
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
