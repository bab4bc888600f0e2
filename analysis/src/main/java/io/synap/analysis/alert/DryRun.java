package io.synap.analysis.alert;

import io.synap.analysis.notification.Change;
import io.synap.analysis.notification.Notification;
import io.synap.analysis.notification.Origin;
import io.synap.analysis.notification.Report;
import io.synap.analysis.notification.Silence;
import io.synap.analysis.notification.Tracker;
import io.synap.analysis.records.Selection;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.store.ProjectRooms;
import io.synap.client.room.From;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a rule would send if it had run during its last window, without {@code for} and the cooldown. Immutable.
 *
 * @param notification null if nothing would be sent
 * @param partial whether records were left out, because the time was up or the logs are not processed yet
 */
record DryRun(
        List<Change> alerts,
        long groupsOmitted,
        @Nullable Notification notification,
        List<String> channels,
        boolean partial) {
    static final String SHOWN = "alerts:array groups_omitted:integer notification:any channels:array partial:boolean";

    private static final Duration TIME_MAX = Duration.ofSeconds(2);

    static DryRun of(LogStore store, Alerts all, Rule rule, int groupsMax) {
        Origin origin = rule.origin();
        ProjectRooms rooms = store.rooms(origin.project());
        RecordFeed feed = new RecordFeed(store, rooms);
        long until = feed.untilMillis();
        Trigger trigger = rule.trigger();
        Condition condition;
        boolean isComplete = true;
        if (trigger.type().readsRecords()) {
            // An absence needs the groups of the window before.
            boolean needsGroups =
                    trigger.type() == RuleType.ABSENCE && !trigger.groupBy().isEmpty();
            long from = until - (needsGroups ? 2 : 1) * trigger.windowMs();
            RecordCondition counts = new RecordCondition(trigger, from, List.of());
            PatternIds patterns = new PatternIds(rooms);
            isComplete = feed.read(
                    From.time(Instant.ofEpochMilli(from)),
                    event -> counts.add(event, patterns, groupsMax),
                    Selection.Progress.within(TIME_MAX));
            condition = counts;
        } else {
            condition = all.condition(rule);
        }
        Optional<Condition.Outcome> found =
                condition.evaluate(new Condition.Moment(feed.untilMillis(), until, 0, Set.of(), groupsMax));
        Condition.Outcome outcome = found.orElse(new Condition.Outcome(List.of(), 0));
        Origin atOnce = new Origin(
                origin.project(), origin.id(), origin.name(), origin.severity(), origin.labels(), List.of(), 0, 0);
        List<Change> changes = Tracker.step(
                        atOnce, List.of(), outcome.findings(), Silence.active(store, origin.project()), until, 0)
                .changes();
        return new DryRun(
                changes,
                outcome.omitted(),
                Report.of(until, origin, changes, outcome.omitted())
                        .notification()
                        .orElse(null),
                origin.channels(),
                !isComplete || found.isEmpty());
    }
}
