package io.synap.alerting.rule;

import io.synap.alerting.notification.AlertCounters;
import io.synap.alerting.notification.AlertTransitionBatch;
import io.synap.alerting.notification.NotificationDispatcher;
import io.synap.alerting.notification.NotificationSettings;
import io.synap.extension.ExtensionFeatureLevel;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.metrics.ServerMetricSource;
import io.synap.logs.analysis.anomaly.LiveIncidentMonitor;
import io.synap.logs.query.index.LogSearchIndex;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.SynapException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The alerts of all projects. While this server may write, it evaluates their rules and delivers. Thread-safe. */
public final class AlertService implements ExtensionService {

    private static final Logger LOG = LoggerFactory.getLogger(AlertService.class);
    private static final int THREADS = 4;
    private static final int WAKE_CHANNELS_SECONDS = 30;

    /** The groups of a server are shared equally by its projects, and those of a project by its rules. */
    private static final int SERVER_GROUPS_MAX = 20_000;

    private static final int PROJECT_GROUPS_MAX = 10_000;
    private static final int RULE_GROUPS_MIN = 5;

    /** The state of a rule must fit into one event. */
    private static final int RULE_GROUPS_MAX = 200;

    private final AlertCounters counters;
    private final LogProjectStore store;
    private final LogSearchIndex index;
    private final LiveIncidentMonitor incidents;
    private final ServerMetricSource serverMetrics;
    private final NotificationDispatcher channels;
    private final Map<String, ProjectAlertEvaluator> projects = new ConcurrentHashMap<>();

    // Guarded by this.
    private boolean started;

    /** Null until there is a rule or a channel. It has at most one turn of each project. */
    private @Nullable ScheduledThreadPoolExecutor threads;

    /** Starts nothing. */
    public AlertService(
            LogProjectStore store,
            AlertCounters counters,
            NotificationSettings settings,
            LogSearchIndex index,
            HttpAndMailTransport outboundTransport,
            ServerMetricSource serverMetrics) {
        this.counters = counters;
        this.serverMetrics = serverMetrics;
        this.index = index;
        this.incidents = new LiveIncidentMonitor(store);
        this.store = store;
        this.channels = new NotificationDispatcher(store, counters, settings, outboundTransport, this::firing);
    }

    public void register(ExtensionHandler.Registry handlers, ExtensionFeatureLevel features) {
        new AlertRuleCommands(store, this, channels).register(handlers);
        channels.register(handlers, this::rulesOfChannel, features);
    }

    private List<String> rulesOfChannel(String project, String channel) {
        return store.metadata().list(AlertRule.KIND, project).stream()
                .filter(rule -> rule.origin().channels().contains(channel))
                .map(AlertRule::id)
                .toList();
    }

    /** The alerts that fire at present, of each rule that notifies a channel. */
    private List<AlertTransitionBatch> firing(String project, String channel) {
        Map<String, AlertRuleState.Status> statuses = statuses(project);
        return store.metadata().list(AlertRule.KIND, project).stream()
                .filter(rule -> rule.origin().channels().contains(channel))
                .map(rule -> AlertTransitionBatch.ofFiring(
                        store.nowMillis(),
                        rule.origin(),
                        statuses.getOrDefault(rule.id(), AlertRuleState.Status.NONE)
                                .alerts()))
                .toList();
    }

    @Override
    public void start() {
        synchronized (this) {
            started = true;
        }
        channels.start();
        // A project without rules can have the alerts of a deleted one.
        Stream.concat(
                        store.metadata().list(AlertRule.KIND).stream()
                                .map(rule -> rule.origin().project()),
                        channels.projects().stream())
                .distinct()
                .forEach(this::changed);
    }

    @Override
    public void stop() {
        List<ProjectAlertEvaluator> stopped;
        synchronized (this) {
            started = false;
            stopped = List.copyOf(projects.values());
            projects.clear();
            incidents.clear();
            stopped.forEach(ProjectAlertEvaluator::stop);
            if (threads != null) {
                threads.shutdown();
                threads = null;
            }
        }
        stopped.forEach(ProjectAlertEvaluator::awaitStop);
        channels.stop();
    }

    /** Removes what a project has outside the metadata store, after it was deleted softly. */
    public void forget(String project) {
        ProjectAlertEvaluator run = projects.remove(project);
        if (run != null) {
            run.stop();
            run.awaitStop();
        }
        AlertRuleState.table(store, project).deleteIfExists();
        channels.forget(project);
    }

    /** Evaluates the rules of a project that are due, on the caller's thread. */
    public void evaluate(String project) {
        ProjectAlertEvaluator run = projects.get(project);
        if (run != null) {
            do {
                run.runTimeSlice(groupsOfProject());
            } while (run.isDue());
        }
    }

    /** Called after a rule of a project has changed. */
    synchronized void changed(String project) {
        if (!started) {
            return;
        }
        if (threads == null) {
            threads = new ScheduledThreadPoolExecutor(
                    THREADS,
                    Thread.ofPlatform().name("synap-logs-alerts-", 1).daemon().factory());
            var _ = threads.scheduleWithFixedDelay(
                    () -> projects.values().forEach(this::offer), 1, 1, TimeUnit.SECONDS);
            var _ = threads.scheduleWithFixedDelay(
                    this::wakeChannels, WAKE_CHANNELS_SECONDS, WAKE_CHANNELS_SECONDS, TimeUnit.SECONDS);
        }
        ProjectAlertEvaluator run = projects.computeIfAbsent(
                project, id -> new ProjectAlertEvaluator(store, counters, channels, this::condition, id));
        run.markDue();
        offer(run);
    }

    private synchronized void offer(ProjectAlertEvaluator run) {
        if (threads != null && run.isDue() && run.isQueued.compareAndSet(false, true)) {
            threads.execute(() -> {
                try {
                    run.runTimeSlice(groupsOfProject());
                } finally {
                    run.isQueued.set(false);
                }
                offer(run);
            });
        }
    }

    private void wakeChannels() {
        try {
            channels.wakeAll();
        } catch (RuntimeException failed) {
            LOG.warn("the notification channels cannot be read: {}", failed.toString());
        }
    }

    /**
     * Of a rule that reads no records.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    AlertCondition condition(AlertRule rule) {
        String project = rule.origin().project();
        if (rule.trigger().type() == AlertRuleType.PERFORMANCE) {
            return new PerformanceAlertCondition(serverMetrics, rule.trigger());
        }
        if (rule.trigger().type() == AlertRuleType.REQUESTS) {
            return new RequestAlertCondition(store, project, rule.trigger());
        }
        return rule.trigger().type() == AlertRuleType.QUERY
                ? new LogQlAlertCondition(store, index, project, rule.trigger())
                : new AnomalyAlertCondition(store, incidents, project, rule.trigger());
    }

    int groupsOfProject() {
        return Math.min(PROJECT_GROUPS_MAX, SERVER_GROUPS_MAX / Math.max(1, projects.size()));
    }

    static int groupsOfRule(int groupsOfProject, int rules) {
        return Math.clamp(groupsOfProject / Math.max(1, rules), RULE_GROUPS_MIN, RULE_GROUPS_MAX);
    }

    /** By the id of the rule. */
    Map<String, AlertRuleState.Status> statuses(String project) {
        return Optional.ofNullable(projects.get(project))
                .flatMap(ProjectAlertEvaluator::statuses)
                .orElseGet(() -> {
                    Map<String, AlertRuleState.Status> stored = new HashMap<>();
                    AlertRuleState.readAll(
                            store,
                            project,
                            (state, offset) -> stored.put(state.origin().id(), state.status()));
                    return stored;
                });
    }

    /** Why no rule of a project can be evaluated; else empty. */
    String error(String project) {
        return Optional.ofNullable(projects.get(project))
                .map(ProjectAlertEvaluator::error)
                .orElse("");
    }
}
