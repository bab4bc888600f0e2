package io.synap.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionFeatureLevel;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.http.AllowedHosts;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.http.WebhookClient;
import io.synap.extension.job.BuiltInJobType;
import io.synap.extension.job.BuiltInJobs;
import io.synap.jobs.descriptor.JobTypeDescriptors;
import io.synap.protocol.error.ErrorCode;
import java.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The commands of job types and schedules and, on a writable server, their background work: the scheduler, the
 * dispatcher and the repair of deleted queues. Thread-safe.
 */
public final class JobService implements ExtensionService {
    private static final int HISTORY_DAYS_DEFAULT = 30;

    private final JobTypeRegistry types;
    private final JobQueues queues;
    private final JobDispatcher dispatcher;
    private final JobRunListing runs;
    private final PollingLoop typeLoop = new PollingLoop("supervisor", this::superviseTypes);

    // These have one loop for each shard with job queues, so that an unavailable shard group delays no other.
    private final PollingLoopGroup<Integer> schedulerLoops;
    private final PollingLoopGroup<Integer> repairLoops = new PollingLoopGroup<>("queue repair", this::repairQueues);

    /** Written under this object's lock. */
    private volatile boolean started;

    /** Registers the command handlers without starting background work. */
    public JobService(ExtensionContext context, ExtensionHandler.Registry handlers) {
        SynapClient client = context.get(SynapClient.class);
        Clock clock = context.get(Clock.class);
        JobSettings settings = context.get(JobSettings.class);
        BuiltInJobs builtInJobs = context.get(BuiltInJobs.class);
        ExtensionFeatureLevel featureLevel = context.get(ExtensionFeatureLevel.class);
        WebhookClient webhooks = new WebhookClient(
                new AllowedHosts("jobs.webhook_hosts", settings.webhookHosts(), ErrorCode.JOB_REFUSED),
                context.get(HttpAndMailTransport.class),
                clock);
        JobStore store = new JobStore(client, featureLevel);
        types = new JobTypeRegistry(store, builtInJobs);
        queues = new JobQueues(client, store, settings, featureLevel, this::onTypeChanged);
        dispatcher = new JobDispatcher(client, queues, new JobExecutor(client, types, builtInJobs, webhooks), settings);
        runs = new JobRunListing(client, types, queues, settings.historyMax());
        JobScheduler scheduler = new JobScheduler(client, clock, settings, store, types, queues, builtInJobs);
        schedulerLoops = new PollingLoopGroup<>("scheduler", scheduler::publishDue);
        builtInJobs.add(BuiltInJobType.CLEANUP_LOGS, this::setHistoryRetention);
        handlers.add(JobTypeDescriptors.LIST_RUNS, runs::list);
        new JobTypeCommands(clock, store, types, queues, webhooks, () -> started).register(handlers);
        new JobScheduleCommands(clock, store, types, scheduler, type -> schedulerLoops.wake(JobType.shard(type)))
                .register(handlers);
    }

    /** Returns the scans that find the runs with these correlation ids, among those that the caller may read. */
    public List<JobRunScan> correlated(Collection<String> correlationIds, ExtensionRequest.Caller caller) {
        return runs.correlated(correlationIds, caller);
    }

    /** Creates the queue of a type if it is missing. Returns whether the type exists. */
    public boolean repairQueue(String id) {
        return withType(id, queues::repair);
    }

    /** Aborts the webhook call of a cancelled job. Does not block. */
    public void onCancelled(String queue, long messageId) {
        dispatcher.abort(queue, messageId);
    }

    @Override
    public synchronized void start() {
        started = true;
        typeLoop.start();
    }

    @Override
    public synchronized void stop() {
        started = false;
        typeLoop.stop();
        schedulerLoops.setKeys(Set.of());
        repairLoops.setKeys(Set.of());
        dispatcher.setTypes(List.of());
    }

    private void onTypeChanged(String type) {
        typeLoop.wake();
        dispatcher.wake(type);
    }

    /** Starts and stops the loops that the current types need. */
    private long superviseTypes() {
        dispatcher.renewLeases();
        List<JobType> stored = types.stored();
        Set<Integer> shards =
                types.all().stream().map(type -> JobType.shard(type.id())).collect(Collectors.toSet());
        synchronized (this) {
            if (started) {
                dispatcher.setTypes(stored);
                schedulerLoops.setKeys(shards);
                repairLoops.setKeys(shards);
            }
        }
        return Long.MAX_VALUE;
    }

    /** Repairs the queues in a shard, for workers that wait for a queue which an operator has deleted. */
    private long repairQueues(int shard) {
        RuntimeException failure = null;
        for (JobType type : types.stored()) {
            try {
                if (JobType.shard(type.id()) == shard) {
                    var _ = repairQueue(type.id());
                }
            } catch (RuntimeException e) {
                // One type must not hold up the others.
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
        return Long.MAX_VALUE;
    }

    private Object setHistoryRetention(JsonNode payload) {
        int days = payload.path(BuiltInJobType.DAYS).asInt(HISTORY_DAYS_DEFAULT);
        List<JobType> stored = types.stored();
        List<JobType> available =
                stored.stream().filter(queues.checkAvailability(stored)).toList();
        for (JobType each : available) {
            var _ = withType(each.id(), type -> queues.setHistoryRetention(type, Duration.ofDays(days)));
        }
        int unavailable = stored.size() - available.size();
        return unavailable == 0
                ? Map.of("history_days", days)
                : Map.of("history_days", days, "unavailable_types", unavailable);
    }

    /** Applies an action to a type while it cannot be changed or deleted. Returns whether it exists. */
    private boolean withType(String id, Consumer<JobType> action) {
        return queues.callLocked(id, () -> {
            var type = types.find(id);
            type.ifPresent(action);
            return type.isPresent();
        });
    }
}
