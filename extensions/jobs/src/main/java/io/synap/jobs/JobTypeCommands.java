package io.synap.jobs;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.queue.QueueStats;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.http.WebhookClient;
import io.synap.extension.http.WebhookSignature;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectRooms;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Creates, lists, changes and deletes job types. Thread-safe. */
final class JobTypeCommands {
    static final String JOBS = "/api/v1/jobs";
    static final String ONE = JOBS + "/{type}";
    static final Duration TIMEOUT_MAX = Duration.ofHours(12);

    private static final int TYPES_MAX = 200;
    private static final int CONCURRENCY_MAX = 16;
    /** They are parts of routes. */
    private static final Set<String> RESERVED = Set.of("runs", "schedules", "times");

    private static final String SETTINGS = " description?:string url?:string secret?:string attempts_max?:integer"
            + " backoff_ms?:integer timeout_ms?:integer concurrency?:integer";
    private static final String SHOWN = "type:string handler:string description?:string queue:string url?:string"
            + " attempts_max:integer backoff_ms:integer timeout_ms:integer concurrency?:integer created_ms?:integer"
            + " paused:boolean waiting:integer running:integer completed:integer dead_letters:integer";
    private static final List<String> WITHOUT_READ = List.of("type", "queue");
    private static final ListQuerySchema<JobType> FIELDS = ListQuerySchema.of("type", JobType::id)
            .text("handler", JobType::handler)
            .text("description", JobType::description)
            .time("created_ms", JobType::createdMs)
            .searching("type", "description");

    private static final LogCommand CREATE = command(
                    "jobs.create_type", ProjectPermission.CONFIGURE, "Creates a type of job with its queue.")
            .at("POST", JOBS)
            .takes("type:string handler:string" + SETTINGS)
            .answers(SHOWN + " secret?:string")
            .status(201);
    private static final LogCommand LIST = FIELDS.declare(
            command("jobs.list", ProjectPermission.READ, "Lists the types of jobs with the figures of their queues.")
                    .at("GET", JOBS));
    private static final LogCommand GET = command("jobs.get_type", ProjectPermission.READ, "Shows a type of job.")
            .at("GET", ONE)
            .takes("type:string")
            .answers(SHOWN);
    private static final LogCommand UPDATE = command(
                    "jobs.update_type",
                    ProjectPermission.CONFIGURE,
                    "Changes those settings of a type of job that are given.")
            .at("PUT", ONE)
            .takes("type:string" + SETTINGS)
            .answers(JobReplyFilter.optional(SHOWN, WITHOUT_READ));
    private static final LogCommand DELETE = command(
                    "jobs.delete_type",
                    ProjectPermission.CONFIGURE,
                    "Deletes a type of job with its queue and its history.")
            .at("DELETE", ONE)
            .takes("type:string")
            .answers("type:string deleted:boolean");

    static final List<LogCommand> COMMANDS = List.of(CREATE, LIST, GET, UPDATE, DELETE);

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

    static LogCommand command(String name, ProjectPermission right, String summary) {
        return LogCommand.of(name, right, summary).with(LogCommand.Trait.ON_QUEUES);
    }

    Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                CREATE, request -> jobStore.with(contents -> create(contents, request)),
                LIST, this::list,
                GET,
                        request -> ExtensionReply.of(json(jobStore.with(
                                contents -> JobTypeRegistry.named(contents, request, ProjectPermission.READ)))),
                UPDATE, request -> jobStore.with(contents -> update(contents, request)),
                DELETE,
                        request -> jobStore.with(contents -> delete(
                                contents, JobTypeRegistry.named(contents, request, ProjectPermission.CONFIGURE))));
    }

    private ExtensionReply create(JobStore.Contents contents, ExtensionRequest request) {
        String id = LogProjectStore.checkId("type of job", request.text("type"));
        request.caller().requireQueue(ProjectPermission.CONFIGURE, JobType.queue(id));
        String handler = request.choice("handler", "", List.of(JobType.WORKER, JobType.WEBHOOK));
        List<JobType> all = JobTypeRegistry.all(contents);
        if (RESERVED.contains(id) || all.stream().anyMatch(type -> type.id().equals(id))) {
            throw new SynapException(ErrorCode.ID_TAKEN, "the name '" + id + "' of a type of job is taken");
        }
        if (all.size() >= TYPES_MAX) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "a server has at most " + TYPES_MAX + " types of jobs");
        }
        String secret = handler.equals(JobType.WEBHOOK) && !request.has("secret") ? WebhookSignature.newSecret() : "";
        ObjectNode json = json(
                save(contents, JobType.of(id, handler, "", secret, store.clock().millis()), request));
        return ExtensionReply.of(secret.isEmpty() ? json : json.put("secret", secret));
    }

    private ExtensionReply update(JobStore.Contents contents, ExtensionRequest request) {
        JobType type = save(contents, JobTypeRegistry.named(contents, request, ProjectPermission.CONFIGURE), request);
        return ExtensionReply.of(JobReplyFilter.to(request, type.id(), json(type), WITHOUT_READ));
    }

    private JobType save(JobStore.Contents contents, JobType before, ExtensionRequest request) {
        boolean isWebhook = before.handler().equals(JobType.WEBHOOK);
        if (!isWebhook && Stream.of("url", "secret", "concurrency").anyMatch(request::has)) {
            throw ExtensionRequest.invalid("url, secret and concurrency are only for the handler webhook");
        }
        JobType type = new JobType(
                before.id(),
                before.handler(),
                request.line("description", before.description()),
                isWebhook ? WebhookClient.url(request.text("url", before.url())) : "",
                request.text("secret", before.secret()),
                (int) request.integer("attempts_max", before.attemptsMax(), 1, 100),
                request.integer("backoff_ms", before.backoffMs(), 10, 3_600_000),
                request.integer("timeout_ms", before.timeoutMs(), 100, TIMEOUT_MAX.toMillis()),
                (int) request.integer("concurrency", before.concurrency(), 1, CONCURRENCY_MAX),
                before.createdMs());
        if (isWebhook) {
            var _ = WebhookSignature.key(type.secret());
            webhooks.check(URI.create(type.url()));
        }
        runs.configure(type);
        var _ = contents.commit(List.of(type), List.of());
        return type;
    }

    private ExtensionReply list(ExtensionRequest request) {
        return FIELDS.answer(
                request,
                jobStore.with(JobTypeRegistry::all).stream()
                        .filter(type -> request.caller().mayQueue(ProjectPermission.READ, type.queue())),
                this::json);
    }

    /** The type goes last, so that the command can be repeated after a crash. */
    private ExtensionReply delete(JobStore.Contents contents, JobType type) {
        if (type.handler().equals(JobType.BUILT_IN)) {
            throw new SynapException(ErrorCode.JOB_REFUSED, "a built-in type stays; pause its schedule instead");
        }
        if (contents.list(JobSchedule.class).stream()
                .anyMatch(each -> each.type().equals(type.id()))) {
            throw new SynapException(ErrorCode.JOB_REFUSED, "the type has schedules; delete them first");
        }
        ProjectRooms.unless(
                ErrorCode.QUEUE_NOT_FOUND,
                () -> store.client().queues().blocking().delete(type.queue()));
        for (JobStore.Group group : JobStore.Group.values()) {
            contents.remove(List.copyOf(contents.runs(type.id(), group)));
        }
        contents.remove(JobStore.Seen.class, type.id());
        contents.remove(JobType.class, type.id());
        counters.forget(type.id());
        return ExtensionReply.of(Map.of("type", type.id(), "deleted", true));
    }

    private ObjectNode json(JobType type) {
        Optional<QueueStats> queue = runs.stats(type);
        return JobReplyFilter.compact(SnakeCaseJson.MAPPER
                .createObjectNode()
                .put("type", type.id())
                .put("handler", type.handler())
                .put("description", type.description())
                .put("queue", type.queue())
                .put("url", WebhookClient.shown(type.url()))
                .put("attempts_max", type.attemptsMax())
                .put("backoff_ms", type.backoffMs())
                .put("timeout_ms", type.timeoutMs())
                .put("concurrency", type.handler().equals(JobType.WEBHOOK) ? Integer.valueOf(type.concurrency()) : null)
                .put("created_ms", JobReplyFilter.orNull(type.createdMs()))
                .put("paused", queue.flatMap(stats -> stats.settings().paused()).orElse(false))
                .put(
                        "waiting",
                        queue.map(stats -> stats.depth() - stats.inFlight()).orElse(0L))
                .put("running", queue.map(QueueStats::inFlight).orElse(0L))
                .put("completed", queue.map(stats -> stats.counts().acked()).orElse(0L))
                .put("dead_letters", queue.map(QueueStats::deadLetters).orElse(0L)));
    }
}
