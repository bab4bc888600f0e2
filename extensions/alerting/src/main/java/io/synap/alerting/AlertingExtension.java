package io.synap.alerting;

import static io.synap.extension.storage.ExtensionStorageFlag.RESULTS;
import static io.synap.extension.storage.ExtensionStorageFlag.RESULTS_ON_DEMAND;
import static io.synap.extension.storage.ExtensionStorageFlag.URGENT_QUEUE;

import io.synap.alerting.descriptor.AlertRuleDescriptors;
import io.synap.alerting.descriptor.NotificationDescriptors;
import io.synap.alerting.notification.AlertCounters;
import io.synap.alerting.notification.NotificationSettings;
import io.synap.alerting.rule.AlertService;
import io.synap.extension.Extension;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.GrantorCheck;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.metrics.ServerMetricSource;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.logs.LogAnalysisService;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Alert rules on logs, requests and the server's metrics, and their notifications. Stateless. */
public final class AlertingExtension implements Extension {
    @Override
    public List<CommandSpec> commands() {
        return CommandGroup.commandsOf(AlertRuleDescriptors.ALL, NotificationDescriptors.ALL);
    }

    @Override
    public Map<String, Set<ExtensionStorageFlag>> reservedNames() {
        return Map.of(
                "alerts",
                Set.of(RESULTS),
                "alert-history",
                Set.of(RESULTS_ON_DEMAND),
                "notifications",
                Set.of(URGENT_QUEUE));
    }

    @Override
    public List<ExtensionMetrics> newMetrics() {
        return List.of(new AlertCounters());
    }

    @Override
    public ExtensionService newService(ExtensionContext context, ExtensionHandler.Registry handlers) {
        LogAnalysisService logs = context.get(LogAnalysisService.class);
        AlertService alerts = new AlertService(
                logs.store(),
                context.get(AlertCounters.class),
                context.get(NotificationSettings.class),
                logs.index(),
                context.get(HttpAndMailTransport.class),
                context.get(ServerMetricSource.class),
                context.get(GrantorCheck.class));
        logs.files().addRemovalListener(alerts::removeTextOf);
        logs.projects().addRemovalListener(alerts::removeProject);
        alerts.register(handlers);
        return alerts;
    }
}
