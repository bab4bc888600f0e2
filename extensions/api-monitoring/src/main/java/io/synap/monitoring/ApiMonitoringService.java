package io.synap.monitoring;

import io.synap.client.room.NewEvent;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.job.BuiltInJobType;
import io.synap.extension.job.BuiltInJobs;
import io.synap.jobs.JobService;
import io.synap.logs.LogAnalysisService;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.geo.GeoLocator;
import io.synap.monitoring.ingest.RequestIngestCommands;
import io.synap.monitoring.replay.HttpCaptureStore;
import io.synap.monitoring.replay.HttpReplayCounters;
import io.synap.monitoring.replay.HttpReplaySettings;
import io.synap.monitoring.replay.RequestReplayCommands;
import io.synap.monitoring.request.RequestIngestCounters;
import io.synap.monitoring.request.RequestRecordCommands;
import io.synap.monitoring.request.RequestRecordEncoder;
import io.synap.monitoring.request.RequestRecordStore;
import io.synap.monitoring.trace.TraceCommands;
import io.synap.monitoring.window.RequestMetricCommands;
import io.synap.monitoring.window.RequestRollupWorker;
import io.synap.monitoring.window.RollupCounters;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Registers the API monitoring command handlers and, on a primary, runs the rollup worker. Thread-safe. */
public final class ApiMonitoringService implements ExtensionService {
    private final LogProjectStore store;
    private final ApiMonitorSettings settings;
    private final RequestRollupWorker rollupWorker;
    private final RequestIngestCommands ingest;
    private final GeoLocator geoLocator;
    private final HttpCaptureStore captureStore;

    ApiMonitoringService(ExtensionContext context, ExtensionHandler.Registry handlers) {
        LogAnalysisService logs = context.get(LogAnalysisService.class);
        HttpReplaySettings replaySettings = context.get(HttpReplaySettings.class);
        HttpReplayCounters replayCounters = context.get(HttpReplayCounters.class);
        RequestIngestCounters ingestCounters = context.get(RequestIngestCounters.class);
        HttpAndMailTransport transport = context.get(HttpAndMailTransport.class);
        store = logs.store();
        settings = context.get(ApiMonitorSettings.class);
        rollupWorker = new RequestRollupWorker(store, settings.windows(), context.get(RollupCounters.class));
        geoLocator = new GeoLocator(settings.geoHeader(), settings.geoFile());
        captureStore = new HttpCaptureStore(store, replaySettings, replayCounters);
        ingest = new RequestIngestCommands(store, ingestCounters, logs.ingestCommands(), geoLocator, captureStore);
        ingest.register(handlers);
        new RequestRecordCommands(store).register(handlers);
        new RequestMetricCommands(store).register(handlers);
        new RequestReplayCommands(store, replaySettings, replayCounters, captureStore, transport).register(handlers);
        // Resolved lazily, because the job service is created after this service.
        Supplier<Optional<JobService>> jobs = () -> context.find(JobService.class);
        new TraceCommands(store, logs.index(), captureStore, jobs).register(handlers);
        context.get(BuiltInJobs.class).add(BuiltInJobType.PROCESS_RAW_METRICS, _ -> rollupWorker.process());
    }

    public RequestRollupWorker rollupWorker() {
        return rollupWorker;
    }

    public HttpCaptureStore captureStore() {
        return captureStore;
    }

    /** Appends records of the server's own requests to {@code monitor.project}. */
    public void appendAccessRecords(List<RequestRecordEncoder> batches) {
        geoLocator.refresh();
        List<NewEvent<byte[]>> events = batches.stream()
                .map(batch -> settings.geoFile().isEmpty() ? batch : batch.withLocations(geoLocator::locate))
                .map(RequestRecordEncoder::toEvent)
                .toList();
        store.ensureProject(settings.project(), /* mayCreate= */ true);
        new RequestRecordStore(store, settings.project()).appendBatches(events, /* durable= */ false);
    }

    @Override
    public void start() {
        ingest.start();
        rollupWorker.start();
    }

    @Override
    public void stop() {
        rollupWorker.stop();
    }
}
