package io.synap.monitoring;

import static io.synap.extension.storage.StorageTrait.RESULTS_ON_DEMAND;

import io.synap.extension.Extension;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.StorageTrait;
import io.synap.monitoring.descriptor.ReplayDescriptors;
import io.synap.monitoring.descriptor.RequestMetricDescriptors;
import io.synap.monitoring.descriptor.RequestRecordDescriptors;
import io.synap.monitoring.descriptor.TraceDescriptors;
import io.synap.monitoring.replay.ReplayCounters;
import io.synap.monitoring.request.RequestCounters;
import io.synap.monitoring.window.RollupCounters;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** API monitoring: request records, their rollups, their replay, and traces. Stateless. */
public final class ApiMonitoringExtension implements Extension {
    @Override
    public List<CommandSpec> commands() {
        return CommandGroup.commandsOf(
                RequestRecordDescriptors.ALL,
                RequestMetricDescriptors.ALL,
                ReplayDescriptors.ALL,
                TraceDescriptors.ALL);
    }

    @Override
    public Map<String, Set<StorageTrait>> reservedNames() {
        return Map.of(
                "open-windows", Set.of(RESULTS_ON_DEMAND),
                "minute-windows", Set.of(RESULTS_ON_DEMAND),
                "hour-windows", Set.of(RESULTS_ON_DEMAND),
                "day-windows", Set.of(RESULTS_ON_DEMAND));
    }

    @Override
    public List<ExtensionMetrics> newMetrics() {
        return List.of(new RequestCounters(), new RollupCounters(), new ReplayCounters());
    }

    @Override
    public ExtensionService newService(ExtensionContext context, ExtensionHandler.Registry handlers) {
        return new ApiMonitoringService(context, handlers);
    }
}
