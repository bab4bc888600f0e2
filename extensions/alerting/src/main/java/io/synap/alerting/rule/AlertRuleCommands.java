package io.synap.alerting.rule;

import static io.synap.alerting.descriptor.AlertRuleDescriptors.PATTERN_ID;
import static io.synap.alerting.descriptor.AlertRuleDescriptors.TYPE;
import static io.synap.logs.descriptor.LogCommandFields.ID;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.alerting.descriptor.AlertRuleDescriptors;
import io.synap.alerting.notification.AlertArgumentParser;
import io.synap.alerting.notification.AlertStateTracker;
import io.synap.alerting.notification.NotificationDispatcher;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates, lists, changes, tries and deletes the rules of a project, and lists their alerts. Thread-safe. */
final class AlertRuleCommands {
    private static final int RULES_MAX = 1000;
    private static final int ALL_RULES_MAX = 5000;

    private record Row(AlertRule rule, AlertRuleState.Status status, String error, int groupsMax) {
        String state() {
            if (!rule.enabled()) {
                return "disabled";
            }
            return Stream.of(AlertStateTracker.FIRING, AlertStateTracker.PENDING)
                    .filter(each -> status.with(each).findAny().isPresent())
                    .findFirst()
                    .orElse(error.isEmpty() ? "ok" : "failing");
        }
    }

    private record Active(
            String rule,
            String severity,
            String status,
            Map<String, String> labels,
            double value,
            String summary,
            String example,
            long startedMs,
            @Nullable String suppressed) {}

    private static final ListQuerySchema<Row> FIELDS = ListQuerySchema.<Row>of(
                    "id", row -> row.rule().id())
            .text("name", row -> row.rule().origin().name())
            .text("type", row -> row.rule().trigger().type().text())
            .text("severity", row -> row.rule().origin().severity())
            .text("state", Row::state)
            .text("last_error", Row::error)
            .time("created_ms", row -> row.rule().createdMs())
            .searching("id", "name");

    private static final ListQuerySchema<Active> ACTIVE_FIELDS = ListQuerySchema.<Active>of(
                    "id", row -> row.rule() + row.labels())
            .text("rule", Active::rule)
            .text("severity", Active::severity)
            .text("status", Active::status)
            .text("summary", Active::summary)
            .text("suppressed", Active::suppressed)
            .time("started_ms", Active::startedMs)
            .attributes((row, name) -> row.labels().getOrDefault(name, ""))
            .searching("id", "summary")
            .orderedBy("started_ms", true);

    private final LogProjectStore store;
    private final ProjectMetadataStore metadata;
    private final AlertService alerts;
    private final NotificationDispatcher channels;

    AlertRuleCommands(LogProjectStore store, AlertService alerts, NotificationDispatcher channels) {
        this.store = store;
        this.metadata = store.metadata();
        this.alerts = alerts;
        this.channels = channels;
    }

    void register(ExtensionHandler.Registry handlers) {
        handlers.add(AlertRuleDescriptors.CREATE_ALERT_RULE, request -> save(request, () -> unused(request)));
        handlers.add(
                AlertRuleDescriptors.LIST_ALERT_RULES,
                request -> FIELDS.answer(request, rows(request.project()), AlertRuleCommands::json));
        handlers.add(AlertRuleDescriptors.GET_ALERT_RULE, request -> show(request, named(request)));
        handlers.add(AlertRuleDescriptors.UPDATE_ALERT_RULE, request -> save(request, () -> named(request)));
        handlers.add(AlertRuleDescriptors.DELETE_ALERT_RULE, this::delete);
        handlers.add(AlertRuleDescriptors.TRY_ALERT_RULE, this::dryRun);
        handlers.add(AlertRuleDescriptors.LIST_ALERTS, this::active);
    }

    private AlertRule named(ExtensionRequest request) {
        return metadata.get(AlertRule.KIND, request.project(), request.text(ID), ErrorCode.RULE_NOT_FOUND);
    }

    private AlertRule unused(ExtensionRequest request) {
        String id = LogProjectStore.checkId("rule", request.text(ID));
        AlertArgumentParser.checkFree(metadata, AlertRule.KIND, request.project(), id, RULES_MAX, ALL_RULES_MAX);
        return AlertRule.blank(request, id, store.nowMillis());
    }

    /** It can read all patterns, so it must not hold up the metadata store. */
    private void checkPattern(ExtensionRequest request) {
        String pattern = request.text(PATTERN_ID, "");
        if (!pattern.isEmpty()) {
            var _ = new StoredPatternReader(store.rooms(request.project()))
                    .details(StoredPatternReader.checkId(pattern));
        }
    }

    private AlertRule changed(AlertRule before, ExtensionRequest request) {
        if (before.trigger().type() == AlertRuleType.PERFORMANCE) {
            request.caller().requireMetrics();
        }
        LogProjectRooms rooms = store.rooms(request.project());
        AlertRule rule =
                before.with(request, store.nowMillis(), rooms.records().info().nextOffset());
        rule.origin().channels().forEach(id -> channels.require(request.project(), id));
        if (!rule.trigger().type().readsRecords()) {
            var _ = alerts.condition(rule);
        }
        return rule;
    }

    private ExtensionReply save(ExtensionRequest request, Supplier<AlertRule> before) {
        checkPattern(request);
        AlertRule saved;
        try {
            saved = metadata.exclusively(() -> {
                AlertRule stored = before.get();
                AlertRule rule = changed(stored, request);
                if (rule.sendsMoreThan(stored)) {
                    request.caller().require(Permission.READ, request.project());
                }
                AlertRuleState.table(store, request.project()).create();
                metadata.put(AlertRule.KIND, request.project(), rule.id(), rule);
                return rule;
            });
        } catch (SynapClientException unknown) {
            // The rule can be stored nevertheless.
            alerts.changed(request.project());
            throw unknown;
        }
        alerts.changed(request.project());
        return show(request, saved);
    }

    private ExtensionReply delete(ExtensionRequest request) {
        AlertRule rule = named(request);
        metadata.remove(AlertRule.KIND, request.project(), rule.id());
        alerts.changed(request.project());
        return ExtensionReply.deleted(rule.id());
    }

    private ExtensionReply dryRun(ExtensionRequest request) {
        checkPattern(request);
        // With a type the request is a whole rule, as for its creation.
        AlertRule before = request.has(TYPE) || !request.has(ID)
                ? AlertRule.blank(
                        request, LogProjectStore.checkId("rule", request.text(ID, "dry-run")), store.nowMillis())
                : named(request);
        int rules = metadata.list(AlertRule.KIND, request.project()).size();
        return ExtensionReply.of(AlertDryRun.of(
                store, alerts, changed(before, request), AlertService.groupsOfRule(alerts.groupsOfProject(), rules)));
    }

    private ExtensionReply active(ExtensionRequest request) {
        Stream<Active> all = rows(request.project())
                .flatMap(row -> row.status().alerts().stream()
                        .filter(alert -> !alert.status().equals(AlertStateTracker.RESOLVED))
                        .map(alert -> new Active(
                                row.rule().id(),
                                row.rule().origin().severity(),
                                alert.status(),
                                alert.finding().labels(),
                                alert.finding().value(),
                                alert.finding().summary(),
                                alert.finding().example(),
                                alert.startedMs(),
                                alert.suppressed())));
        return ACTIVE_FIELDS.answer(request, all, row -> row);
    }

    private Stream<Row> rows(String project) {
        List<AlertRule> rules =
                metadata.list(AlertRule.KIND, metadata.project(project).id());
        return rules.stream().map(rowsOf(project, rules.size()));
    }

    private Function<AlertRule, Row> rowsOf(String project, int rules) {
        Map<String, AlertRuleState.Status> statuses = alerts.statuses(project);
        String error = alerts.error(project);
        int groupsMax = AlertService.groupsOfRule(alerts.groupsOfProject(), rules);
        return rule -> {
            AlertRuleState.Status status = statuses.getOrDefault(rule.id(), AlertRuleState.Status.NONE);
            return new Row(rule, status, error.isEmpty() ? status.error() : error, groupsMax);
        };
    }

    private ExtensionReply show(ExtensionRequest request, AlertRule rule) {
        String project = rule.origin().project();
        Row row = rowsOf(project, metadata.list(AlertRule.KIND, project).size()).apply(rule);
        // The state tells whether the logs contain what the rule searches for.
        boolean mayRead = request.caller().may(Permission.READ, project);
        return ExtensionReply.of(json(mayRead ? row : new Row(rule, AlertRuleState.Status.NONE, "", row.groupsMax())));
    }

    private static ObjectNode json(Row row) {
        AlertRule rule = row.rule();
        AlertRuleState.Status status = row.status();
        ObjectNode json = SnakeCaseJson.object(rule.origin());
        json.put("type", rule.trigger().type().text())
                .setAll(SnakeCaseJson.object(rule.trigger())
                        .retain(rule.trigger().type().arguments()));
        json.put("interval_ms", rule.intervalMs())
                .put("enabled", rule.enabled())
                .put("created_ms", rule.createdMs())
                .put("updated_ms", rule.updatedMs())
                .put("state", row.state())
                .put("firing", status.with(AlertStateTracker.FIRING).count())
                .put("pending", status.with(AlertStateTracker.PENDING).count())
                .put("groups_max", row.groupsMax())
                .put("groups_omitted", status.groupsOmitted());
        if (status.evaluatedMs() != 0) {
            json.put("last_evaluation_ms", status.evaluatedMs()).put("evaluated_until_ms", status.untilMs());
        }
        return row.error().isEmpty() ? json : json.put("last_error", row.error());
    }
}
