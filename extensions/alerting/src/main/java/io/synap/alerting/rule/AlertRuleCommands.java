package io.synap.alerting.rule;

import static io.synap.alerting.descriptor.AlertRuleDescriptors.PATTERN_ID;
import static io.synap.alerting.descriptor.AlertRuleDescriptors.TYPE;
import static io.synap.logs.descriptor.LogCommandFields.ID;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.alerting.descriptor.AlertRuleDescriptors;
import io.synap.alerting.notification.AlertArgumentParser;
import io.synap.alerting.notification.AlertSilence;
import io.synap.alerting.notification.AlertStateTracker;
import io.synap.alerting.notification.CountedRecords;
import io.synap.alerting.notification.NotificationDispatcher;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.ResourceIds;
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

/**
 * Handles the commands that create, list, update, dry-run and delete alert rules, and list active alerts. Thread-safe.
 *
 * <p>A rule's {@code trigger()} is its condition, and its {@code origin()} is its notification policy: name, severity,
 * labels and channels.
 */
final class AlertRuleCommands {
    /** The maximum number of rules per project. */
    private static final int RULES_PER_PROJECT_MAX = 1000;

    private static final int ALL_RULES_MAX = 5000;

    private record RuleWithStatus(AlertRule rule, AlertRuleState.Status status, String error, int groupsMax) {
        String state() {
            if (!rule.enabled()) {
                return "disabled";
            }
            return Stream.of(AlertStateTracker.FIRING, AlertStateTracker.PENDING)
                    .filter(alertStatus ->
                            status.alertsWithStatus(alertStatus).findAny().isPresent())
                    .findFirst()
                    .orElse(error.isEmpty() ? "ok" : "failing");
        }
    }

    private record ActiveAlert(
            String rule,
            String severity,
            String status,
            Map<String, String> labels,
            double value,
            String summary,
            String example,
            long startedMs,
            @Nullable String suppressed,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            CountedRecords counted,

            List<String> silencedBy) {}

    private static final ListQuerySchema<RuleWithStatus> RULE_LIST_SCHEMA = ListQuerySchema.<RuleWithStatus>of(
                    "id", row -> row.rule().id())
            .text("name", row -> row.rule().origin().name())
            .text("type", row -> row.rule().trigger().type().text())
            .text("severity", row -> row.rule().origin().severity())
            .text("state", RuleWithStatus::state)
            .text("last_error", RuleWithStatus::error)
            .time("created_ms", row -> row.rule().createdMs())
            .searching("id", "name");

    private static final ListQuerySchema<ActiveAlert> ALERT_LIST_SCHEMA = ListQuerySchema.<ActiveAlert>of(
                    "id", row -> row.rule() + row.labels())
            .text("rule", ActiveAlert::rule)
            .text("severity", ActiveAlert::severity)
            .text("status", ActiveAlert::status)
            .text("summary", ActiveAlert::summary)
            .text("suppressed", ActiveAlert::suppressed)
            .time("started_ms", ActiveAlert::startedMs)
            .attributes((row, name) -> row.labels().getOrDefault(name, ""))
            .searching("id", "summary")
            .orderedBy("started_ms", /* descending= */ true);

    private final LogProjectStore store;
    private final ProjectMetadataStore metadata;
    private final AlertService alertService;
    private final NotificationDispatcher dispatcher;

    AlertRuleCommands(LogProjectStore store, AlertService alertService, NotificationDispatcher dispatcher) {
        this.store = store;
        this.metadata = store.metadata();
        this.alertService = alertService;
        this.dispatcher = dispatcher;
    }

    void register(ExtensionHandler.Registry handlers) {
        handlers.add(AlertRuleDescriptors.CREATE_ALERT_RULE, request -> save(request, () -> newRule(request)));
        handlers.add(
                AlertRuleDescriptors.LIST_ALERT_RULES,
                request ->
                        RULE_LIST_SCHEMA.query(request, rulesWithStatus(request.project()), AlertRuleCommands::toJson));
        handlers.add(AlertRuleDescriptors.GET_ALERT_RULE, request -> replyWithRule(request, findRule(request)));
        handlers.add(AlertRuleDescriptors.UPDATE_ALERT_RULE, request -> save(request, () -> findRule(request)));
        handlers.add(AlertRuleDescriptors.DELETE_ALERT_RULE, this::delete);
        handlers.add(AlertRuleDescriptors.TRY_ALERT_RULE, this::dryRun);
        handlers.add(AlertRuleDescriptors.LIST_ALERTS, this::listActiveAlerts);
    }

    private AlertRule findRule(ExtensionRequest request) {
        return metadata.get(AlertRule.KIND, request.project(), request.text(ID), ErrorCode.RULE_NOT_FOUND);
    }

    private AlertRule newRule(ExtensionRequest request) {
        String id = ResourceIds.checkId("rule", request.text(ID));
        AlertArgumentParser.checkCanCreate(
                metadata, AlertRule.KIND, request.project(), id, RULES_PER_PROJECT_MAX, ALL_RULES_MAX);
        return AlertRule.defaultsFor(request, id, store.nowMillis());
    }

    /** Verifies that the pattern exists. This may scan all patterns, so it must run outside the metadata lock. */
    private void requirePatternExists(ExtensionRequest request) {
        String pattern = request.text(PATTERN_ID, "");
        if (!pattern.isEmpty()) {
            var _ = new StoredPatternReader(store.rooms(request.project()))
                    .details(StoredPatternReader.checkId(pattern));
        }
    }

    private AlertRule applyRequest(AlertRule baseRule, ExtensionRequest request) {
        if (baseRule.trigger().type() == AlertRuleType.PERFORMANCE) {
            request.caller().requireMetrics();
        }
        LogProjectRooms rooms = store.rooms(request.project());
        AlertRule rule = baseRule.updatedFrom(
                request, store.nowMillis(), rooms.records().info().nextOffset());
        rule.origin().channels().forEach(id -> dispatcher.requireChannel(request.project(), id));
        if (!rule.trigger().type().readsRecords()) {
            // Creating the condition validates its settings.
            var _ = alertService.createCondition(rule);
        }
        return rule;
    }

    private ExtensionReply save(ExtensionRequest request, Supplier<AlertRule> baseRule) {
        requirePatternExists(request);
        AlertRule saved;
        try {
            saved = metadata.exclusively(() -> {
                AlertRule stored = baseRule.get();
                AlertRule rule = applyRequest(stored, request);
                // Notifications contain log text, so a change that can reveal more of it requires read permission.
                if (rule.disclosesMoreThan(stored)) {
                    request.caller().require(Permission.READ, request.project());
                }
                AlertRuleState.table(store, request.project()).create();
                metadata.put(AlertRule.KIND, request.project(), rule.id(), rule);
                return rule;
            });
        } catch (SynapClientException e) {
            // The write may have succeeded despite the error.
            alertService.onRulesChanged(request.project());
            throw e;
        }
        alertService.onRulesChanged(request.project());
        return replyWithRule(request, saved);
    }

    private ExtensionReply delete(ExtensionRequest request) {
        AlertRule rule = findRule(request);
        metadata.remove(AlertRule.KIND, request.project(), rule.id());
        alertService.onRulesChanged(request.project());
        return ExtensionReply.deleted(rule.id());
    }

    private ExtensionReply dryRun(ExtensionRequest request) {
        requirePatternExists(request);
        // A request with a type defines a complete rule, like a create request.
        AlertRule baseRule = request.has(TYPE) || !request.has(ID)
                ? AlertRule.defaultsFor(
                        request, ResourceIds.checkId("rule", request.text(ID, "dry-run")), store.nowMillis())
                : findRule(request);
        int ruleCount = metadata.list(AlertRule.KIND, request.project()).size();
        return ExtensionReply.of(AlertDryRun.of(
                store,
                alertService,
                applyRequest(baseRule, request),
                AlertService.ruleGroupsMax(alertService.projectGroupsMax(), ruleCount)));
    }

    private ExtensionReply listActiveAlerts(ExtensionRequest request) {
        List<AlertSilence> silences = AlertSilence.active(store, request.project());
        Stream<ActiveAlert> activeAlerts = rulesWithStatus(request.project())
                .flatMap(row -> row.status()
                        .activeAlerts()
                        .map(alert -> new ActiveAlert(
                                row.rule().id(),
                                row.rule().origin().severity(),
                                alert.status(),
                                alert.finding().labels(),
                                alert.finding().value(),
                                alert.finding().summary(),
                                alert.finding().example(),
                                alert.startedMs(),
                                alert.suppressed(),
                                alert.finding().counted(),
                                silences.stream()
                                        .filter(silence ->
                                                silence.matches(row.rule().origin(), alert.finding()))
                                        .map(AlertSilence::id)
                                        .toList())));
        return ALERT_LIST_SCHEMA.query(request, activeAlerts, row -> row);
    }

    private Stream<RuleWithStatus> rulesWithStatus(String project) {
        List<AlertRule> rules =
                metadata.list(AlertRule.KIND, metadata.project(project).id());
        return rules.stream().map(rowMapper(project, rules.size()));
    }

    private Function<AlertRule, RuleWithStatus> rowMapper(String project, int ruleCount) {
        Map<String, AlertRuleState.Status> statuses = alertService.statuses(project);
        String error = alertService.error(project);
        int groupsMax = AlertService.ruleGroupsMax(alertService.projectGroupsMax(), ruleCount);
        return rule -> {
            AlertRuleState.Status status = statuses.getOrDefault(rule.id(), AlertRuleState.Status.NONE);
            return new RuleWithStatus(rule, status, error.isEmpty() ? status.error() : error, groupsMax);
        };
    }

    private ExtensionReply replyWithRule(ExtensionRequest request, AlertRule rule) {
        String project = rule.origin().project();
        RuleWithStatus row = rowMapper(
                        project, metadata.list(AlertRule.KIND, project).size())
                .apply(rule);
        // The rule's state reveals whether the logs match, so it requires read permission.
        boolean mayRead = request.caller().hasPermission(Permission.READ, project);
        return ExtensionReply.of(
                toJson(mayRead ? row : new RuleWithStatus(rule, AlertRuleState.Status.NONE, "", row.groupsMax())));
    }

    private static ObjectNode toJson(RuleWithStatus row) {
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
                .put("firing", status.alertsWithStatus(AlertStateTracker.FIRING).count())
                .put(
                        "pending",
                        status.alertsWithStatus(AlertStateTracker.PENDING).count())
                .put("groups_max", row.groupsMax())
                .put("groups_omitted", status.groupsOmitted());
        if (status.evaluatedMs() != 0) {
            json.put("last_evaluation_ms", status.evaluatedMs()).put("evaluated_until_ms", status.untilMs());
        }
        return row.error().isEmpty() ? json : json.put("last_error", row.error());
    }
}
