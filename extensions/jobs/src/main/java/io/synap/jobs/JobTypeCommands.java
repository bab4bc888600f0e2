package io.synap.jobs;

import static io.synap.jobs.descriptor.JobTypeDescriptors.ATTEMPTS_MAX;
import static io.synap.jobs.descriptor.JobTypeDescriptors.BACKOFF_MS;
import static io.synap.jobs.descriptor.JobTypeDescriptors.CONCURRENCY;
import static io.synap.jobs.descriptor.JobTypeDescriptors.DESCRIPTION;
import static io.synap.jobs.descriptor.JobTypeDescriptors.HANDLER;
import static io.synap.jobs.descriptor.JobTypeDescriptors.IN_FLIGHT_MAX;
import static io.synap.jobs.descriptor.JobTypeDescriptors.RATE_MAX;
import static io.synap.jobs.descriptor.JobTypeDescriptors.RATE_PERIOD_MS;
import static io.synap.jobs.descriptor.JobTypeDescriptors.SECRET;
import static io.synap.jobs.descriptor.JobTypeDescriptors.TIMEOUT_MS;
import static io.synap.jobs.descriptor.JobTypeDescriptors.TYPE;
import static io.synap.jobs.descriptor.JobTypeDescriptors.UPSERT;
import static io.synap.jobs.descriptor.JobTypeDescriptors.URL;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.queue.QueueSettings;
import io.synap.client.queue.QueueStats;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.http.WebhookClient;
import io.synap.extension.http.WebhookSignature;
import io.synap.extension.storage.StorageCalls;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.jobs.descriptor.JobTypeDescriptors;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Creates, lists, changes and deletes job types. Thread-safe. */
final class JobTypeCommands {
    static final Duration TIMEOUT_MAX = Duration.ofMillis(JobTypeDescriptors.TIMEOUT_MS.max());

    private static final int CONCURRENCY_MAX = 16;
    private static final Duration DEFAULT_RATE_PERIOD = Duration.ofSeconds(1);
    private static final int TYPES_MAX = 200;
    /** Names that a job type cannot have, because they are segments of HTTP routes. */
    private static final Set<String> RESERVED_NAMES = Set.of("runs", "schedules", "times");

    private static final List<String> FIELDS_WITHOUT_READ_PERMISSION = List.of("type", "queue");
    private static final ListQuerySchema<JobType> FIELDS = ListQuerySchema.of("type", JobType::id)
            .text("handler", JobType::handler)
            .text("description", JobType::description)
            .time("created_ms", JobType::createdMs)
            .searching("type", "description");

    private final JobCounters counters;
    private final LogProjectStore store;
    private final JobStore jobStore;
    private final JobRunHistory runs;
    private final WebhookClient webhooks;

    JobTypeCommands(
            LogProjectStore store,
            JobCounters counters,
            JobStore jobStore,
            JobRunHistory runs,
            WebhookClient webhooks) {
        this.counters = counters;
        this.store = store;
        this.jobStore = jobStore;
        this.runs = runs;
        this.webhooks = webhooks;
    }

    void register(ExtensionHandler.Registry handlers) {
        handlers.add(
                JobTypeDescriptors.CREATE_TYPE, request -> jobStore.callLocked(contents -> create(contents, request)));
        handlers.add(JobTypeDescriptors.LIST, this::list);
        handlers.add(
                JobTypeDescriptors.GET_TYPE,
                request -> ExtensionReply.of(toJson(jobStore.callLocked(
                        contents -> JobTypeRegistry.findAuthorized(contents, request, Permission.READ)))));
        handlers.add(
                JobTypeDescriptors.UPDATE_TYPE, request -> jobStore.callLocked(contents -> update(contents, request)));
        handlers.add(
                JobTypeDescriptors.DELETE_TYPE,
                request -> jobStore.callLocked(contents ->
                        delete(contents, JobTypeRegistry.findAuthorized(contents, request, Permission.CONFIGURE))));
    }

    private ExtensionReply create(JobStore.Contents contents, ExtensionRequest request) {
        String id = LogProjectStore.checkId("job type", request.text(TYPE));
        request.caller().requireQueue(Permission.CONFIGURE, JobType.queue(id));
        String handler = request.choice(HANDLER, "", List.of(JobType.WORKER, JobType.WEBHOOK));
        if (handler.equals(JobType.WEBHOOK)) {
            // READ is required, as for a URL change: the type may replace a deleted type whose publishers are still
            // sending payloads.
            request.caller().requireQueue(Permission.READ, JobType.queue(id));
        }
        List<JobType> all = JobTypeRegistry.all(contents);
        Optional<JobType> existing =
                all.stream().filter(type -> type.id().equals(id)).findFirst();
        if (request.flag(UPSERT) && existing.isPresent() && existing.get().handler().equals(handler)) {
            return redeclare(contents, existing.get(), request);
        }
        if (RESERVED_NAMES.contains(id) || existing.isPresent()) {
            throw new SynapException(ErrorCode.ID_TAKEN, "the job type name '" + id + "' is taken");
        }
        if (all.size() >= TYPES_MAX) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "a server has at most " + TYPES_MAX + " job types");
        }
        String secret = handler.equals(JobType.WEBHOOK) && !request.has(SECRET) ? WebhookSignature.newSecret() : "";
        JobType type = applyRequest(JobType.of(id, handler, "", secret, store.nowMillis()), request);
        save(contents, type, request);
        ObjectNode json = toJson(type);
        return ExtensionReply.of(secret.isEmpty() ? json : json.put("secret", secret));
    }

    /** Applies a declaration to an existing type. An unchanged one writes nothing, and leaves the queue as it is. */
    private ExtensionReply redeclare(JobStore.Contents contents, JobType before, ExtensionRequest request) {
        JobType type = applyRequest(before, request);
        if (!type.equals(before) || changesLimits(type, request)) {
            save(contents, type, request);
        }
        return changedReply(request, type);
    }

    private ExtensionReply update(JobStore.Contents contents, ExtensionRequest request) {
        JobType before = JobTypeRegistry.findAuthorized(contents, request, Permission.CONFIGURE);
        if (request.has(URL) && !WebhookClient.parseUrl(request.text(URL)).equals(before.url())) {
            // READ is required because the new URL receives the payloads of jobs that other users have published.
            before.requirePermission(request.caller(), Permission.READ);
        }
        JobType type = applyRequest(before, request);
        save(contents, type, request);
        return changedReply(request, type);
    }

    private ExtensionReply changedReply(ExtensionRequest request, JobType type) {
        return ExtensionReply.of(
                200,
                JobReplyFieldFilter.restrictToCaller(request, type.id(), toJson(type), FIELDS_WITHOUT_READ_PERMISSION));
    }

    private JobType applyRequest(JobType before, ExtensionRequest request) {
        boolean isWebhook = before.handler().equals(JobType.WEBHOOK);
        if (!isWebhook && (request.has(URL) || request.has(SECRET) || request.has(CONCURRENCY))) {
            throw ExtensionRequest.invalid("url, secret and concurrency are only for the handler webhook");
        }
        JobType type = new JobType(
                before.id(),
                before.handler(),
                request.singleLineText(DESCRIPTION, before.description()),
                isWebhook ? WebhookClient.parseUrl(request.text(URL, before.url())) : "",
                request.text(SECRET, before.secret()),
                (int) request.integer(ATTEMPTS_MAX, before.attemptsMax()),
                request.integer(BACKOFF_MS, before.backoffMs()),
                request.integer(TIMEOUT_MS, before.timeoutMs()),
                (int) request.integer(CONCURRENCY, before.concurrency(), 1, CONCURRENCY_MAX),
                before.createdMs());
        if (isWebhook) {
            // Decoding the key validates the secret's format.
            var _ = WebhookSignature.key(type.secret());
            webhooks.check(URI.create(type.url()));
        }
        return type;
    }

    /** Returns these settings with the delivery limits that the request has. */
    private static QueueSettings withLimits(QueueSettings before, ExtensionRequest request) {
        QueueSettings settings = before;
        if (request.has(IN_FLIGHT_MAX)) {
            settings = settings.inFlightMax((int) request.integer(IN_FLIGHT_MAX, 0));
        }
        if (request.has(RATE_MAX)) {
            settings = settings.rateMax((int) request.integer(RATE_MAX, 0));
        }
        if (request.has(RATE_PERIOD_MS)) {
            settings = settings.ratePeriod(Duration.ofMillis(request.integer(RATE_PERIOD_MS, 0)));
        }
        return settings;
    }

    private boolean changesLimits(JobType type, ExtensionRequest request) {
        QueueSettings before = runs.stats(type).map(QueueStats::settings).orElse(QueueSettings.none());
        return !withLimits(before, request).equals(before);
    }

    private void save(JobStore.Contents contents, JobType type, ExtensionRequest request) {
        // Configure the queue first: when memory is full, creating the queue of a new type is refused.
        runs.createOrConfigureQueue(type, withLimits(QueueSettings.none(), request));
        contents.putDurably(List.of(type));
    }

    private ExtensionReply list(ExtensionRequest request) {
        return FIELDS.query(
                request,
                jobStore.callLocked(JobTypeRegistry::all).stream()
                        .filter(type -> request.caller().hasQueuePermission(Permission.READ, type.queue())),
                this::toJson);
    }

    /**
     * Deletes a type with its queue and history. The type is removed last, so that the command can be retried after a
     * crash.
     */
    private ExtensionReply delete(JobStore.Contents contents, JobType type) {
        if (type.handler().equals(JobType.BUILT_IN)) {
            throw new SynapException(
                    ErrorCode.JOB_REFUSED, "a built-in type cannot be deleted; pause its schedule instead");
        }
        if (contents.list(JobSchedule.class).stream()
                .anyMatch(schedule -> schedule.type().equals(type.id()))) {
            throw new SynapException(ErrorCode.JOB_REFUSED, "the type has schedules; delete them first");
        }
        StorageCalls.runIgnoring(
                ErrorCode.QUEUE_NOT_FOUND,
                () -> store.client().queues().blocking().delete(type.queue()));
        for (JobStore.Group group : JobStore.Group.values()) {
            contents.removeRuns(List.copyOf(contents.runs(type.id(), group)));
        }
        contents.remove(JobStore.QueueCheckpoint.class, type.id());
        contents.remove(JobType.class, type.id());
        counters.removeType(type.id());
        return ExtensionReply.of(Map.of("type", type.id(), "deleted", true));
    }

    private ObjectNode toJson(JobType type) {
        Optional<QueueStats> queue = runs.stats(type);
        QueueSettings settings = queue.map(QueueStats::settings).orElse(QueueSettings.none());
        return JobReplyFieldFilter.compact(SnakeCaseJson.object()
                .put("type", type.id())
                .put("handler", type.handler())
                .put("description", type.description())
                .put("queue", type.queue())
                .put("url", WebhookClient.redactUrl(type.url()))
                .put("attempts_max", type.attemptsMax())
                .put("backoff_ms", type.backoffMs())
                .put("timeout_ms", type.timeoutMs())
                .put("concurrency", type.handler().equals(JobType.WEBHOOK) ? Integer.valueOf(type.concurrency()) : null)
                .put("in_flight_max", settings.inFlightMax().orElse(0))
                .put("rate_max", settings.rateMax().orElse(0))
                .put("rate_period_ms", settings.ratePeriod().orElse(DEFAULT_RATE_PERIOD).toMillis())
                .put("created_ms", JobReplyFieldFilter.orNull(type.createdMs()))
                .put("paused", settings.paused().orElse(false))
                .put(
                        "waiting",
                        queue.map(stats -> stats.depth() - stats.inFlight()).orElse(0L))
                .put("running", queue.map(QueueStats::inFlight).orElse(0L))
                .put("completed", queue.map(stats -> stats.counts().acked()).orElse(0L))
                .put("dead_letters", queue.map(QueueStats::deadLetters).orElse(0L))
                .put("workers_connected", queue.map(QueueStats::workersConnected).orElse(0)));
    }
}
