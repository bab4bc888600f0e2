package io.synap.monitoring;

import static io.synap.extension.storage.ExtensionStorageFlag.RESULTS_ON_DEMAND;

import io.synap.extension.Extension;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.monitoring.descriptor.HttpReplayDescriptors;
import io.synap.monitoring.descriptor.RequestMetricDescriptors;
import io.synap.monitoring.descriptor.RequestRecordDescriptors;
import io.synap.monitoring.descriptor.TraceDescriptors;
import io.synap.monitoring.replay.HttpReplayCounters;
import io.synap.monitoring.request.RequestIngestCounters;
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
                HttpReplayDescriptors.ALL,
                TraceDescriptors.ALL);
    }

    @Override
    public Map<String, Set<ExtensionStorageFlag>> reservedNames() {
        return Map.of(
                "open-windows", Set.of(RESULTS_ON_DEMAND),
                "backfill-windows", Set.of(RESULTS_ON_DEMAND),
                "minute-windows", Set.of(RESULTS_ON_DEMAND),
                "hour-windows", Set.of(RESULTS_ON_DEMAND),
                "day-windows", Set.of(RESULTS_ON_DEMAND));
    }

    @Override
    public List<ExtensionMetrics> newMetrics() {
        return List.of(new RequestIngestCounters(), new RollupCounters(), new HttpReplayCounters());
    }

    @Override
    public ExtensionService newService(ExtensionContext context, ExtensionHandler.Registry handlers) {
        return new ApiMonitoringService(context, handlers);
    }
}
