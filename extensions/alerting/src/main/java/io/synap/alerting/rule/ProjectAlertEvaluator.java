package io.synap.alerting.rule;

import io.synap.alerting.notification.AlertCounters;
import io.synap.alerting.notification.AlertSilence;
import io.synap.alerting.notification.NotificationDispatcher;
import io.synap.client.room.From;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.query.records.FilteredLogScan;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evaluates one project's alert rules in time slices. It reads each record once for all rules. Thread-safe; one turn
 * runs at a time.
 */
final class ProjectAlertEvaluator {
    private static final Logger LOG = LoggerFactory.getLogger(ProjectAlertEvaluator.class);

    /** For reading, and again for evaluating. Then other projects have their turn. */
    private static final Duration TURN = Duration.ofMillis(200);

    private static final long TURN_EVERY_MILLIS = 10_000;

    /** With so much time between two turns, the server was suspended or its clock has jumped. */
    private static final long PAUSE_MILLIS = 60_000;

    /** Whether a turn waits for a thread or runs. */
    final AtomicBoolean isQueued = new AtomicBoolean();

    private final AlertCounters counters;
    private final LogProjectStore store;
    private final NotificationDispatcher channels;
    private final Function<AlertRule, AlertCondition> conditions;
    private final LogProjectRooms rooms;
    private final AtomicLong dueMillis = new AtomicLong();
    private final Map<String, AlertRuleEvaluator> runs = new ConcurrentHashMap<>();
    private volatile boolean loaded;
    private volatile boolean closed;
    private volatile String error = "";

    // Guarded by this.
    private final PatternIdResolver patterns;
    private long turnMillis;
    private long awakeMillis;

    /** @param conditions makes those that read no records */
    ProjectAlertEvaluator(
            LogProjectStore store,
            AlertCounters counters,
            NotificationDispatcher channels,
            Function<AlertRule, AlertCondition> conditions,
            String project) {
        this.counters = counters;
        this.store = store;
        this.channels = channels;
        this.conditions = conditions;
        rooms = new LogProjectRooms(store.client(), project);
        patterns = new PatternIdResolver(rooms);
    }

    boolean isDue() {
        long wait = dueMillis.get() - store.nowMillis();
        return !closed && (wait <= 0 || wait > TURN_EVERY_MILLIS);
    }

    /** Called after a rule has changed. */
    void markDue() {
        dueMillis.set(0);
    }

    /** Empty while the stored states are the latest. */
    Optional<Map<String, AlertRuleState.Status>> statuses() {
        Map<String, AlertRuleState.Status> all = new HashMap<>();
        runs.forEach((id, run) -> all.put(id, run.status()));
        return loaded ? Optional.of(all) : Optional.empty();
    }

    /** Why the last turn has failed; else empty. */
    String error() {
        return error;
    }

    /** @param groupsMax of all its rules together */
    synchronized void runTimeSlice(int groupsMax) {
        long now = store.nowMillis();
        dueMillis.set(now + TURN_EVERY_MILLIS);
        try {
            if (!closed && store.metadata().isPresent(rooms.project())) {
                awakeMillis = loaded && Math.abs(now - turnMillis) < PAUSE_MILLIS ? awakeMillis : now;
                turnMillis = now;
                dueMillis.accumulateAndGet(evaluate(now, groupsMax), Math::min);
            } else {
                unload();
            }
            error = "";
        } catch (RuntimeException failed) {
            // A write can have an unknown outcome, so only the room knows the state.
            unload();
            counters.failedEvaluations.increment();
            if (error.isEmpty() && !closed) {
                LOG.warn("the alert rules of {} cannot be evaluated, and are tried again", rooms.project(), failed);
            }
            error = TextTruncation.line(Objects.requireNonNullElse(failed.getMessage(), failed.toString()));
        } finally {
            patterns.release(now);
        }
    }

    private void unload() {
        loaded = false;
        runs.clear();
    }

    /** Returns when the next turn is due. */
    private long evaluate(long now, int allGroupsMax) {
        Map<String, AlertRule> rules = follow();
        int groupsMax = AlertService.groupsOfRule(allGroupsMax, rules.size());
        AlertLogReader feed = new AlertLogReader(store, rooms);
        awakeMillis = feed.isRefusing() ? now : awakeMillis;
        runs.values().forEach(run -> run.skipTo(feed.firstOffset()));
        long offset = runs.values().stream()
                .mapToLong(AlertRuleEvaluator::offset)
                .min()
                .orElse(Long.MAX_VALUE);
        boolean hasReadAll = offset >= feed.endOffset()
                || feed.read(
                        From.offset(offset),
                        event -> runs.values().forEach(run -> run.add(event, patterns, groupsMax)),
                        FilteredLogScan.Progress.within(TURN));

        List<AlertSilence> silences = AlertSilence.active(store, rooms.project());
        FilteredLogScan.Progress time = FilteredLogScan.Progress.within(TURN);
        runs.values().stream()
                .filter(run -> run.dueMillis(now) <= now)
                .sorted(Comparator.comparingLong(run -> run.dueMillis(now)))
                .takeWhile(run -> !closed && time.goesOn(0))
                .forEach(run -> run.evaluate(feed.untilMillis(), awakeMillis, groupsMax, silences));
        for (Map.Entry<String, AlertRuleEvaluator> each : Map.copyOf(runs).entrySet()) {
            if (!rules.containsKey(each.getKey()) && each.getValue().dueMillis(now) == Long.MAX_VALUE) {
                each.getValue().remove();
                runs.remove(each.getKey());
            }
        }
        long end = store.nowMillis();
        return hasReadAll
                ? runs.values().stream()
                        .mapToLong(run -> run.dueMillis(end))
                        .min()
                        .orElse(Long.MAX_VALUE)
                : now;
    }

    /** Makes the runs match the metadata store, and returns its rules. */
    private Map<String, AlertRule> follow() {
        if (!loaded) {
            AlertRuleState.readAll(store, rooms.project(), (state, offset) -> {
                AlertRuleEvaluator run = new AlertRuleEvaluator(store, counters, channels, state.origin());
                run.restore(state, offset);
                runs.put(state.origin().id(), run);
            });
            loaded = true;
        }
        Map<String, AlertRule> rules = new HashMap<>();
        for (AlertRule rule : store.metadata().list(AlertRule.KIND, rooms.project())) {
            rules.put(rule.id(), rule);
            runs.computeIfAbsent(rule.id(), id -> new AlertRuleEvaluator(store, counters, channels, rule.origin()));
        }
        runs.forEach((id, run) -> run.follow(rules.get(id), conditions));
        return rules;
    }

    /** A turn that runs ends after its present rule. */
    void stop() {
        closed = true;
    }

    /** Returns when no turn runs. */
    synchronized void awaitStop() {
        unload();
    }
}
