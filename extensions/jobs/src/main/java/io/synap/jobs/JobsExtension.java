package io.synap.jobs;

import static io.synap.extension.storage.StorageTrait.ACTIVATES;
import static io.synap.extension.storage.StorageTrait.BUILT_IN_QUEUE;
import static io.synap.extension.storage.StorageTrait.JOB_SHARE;
import static io.synap.extension.storage.StorageTrait.RESULTS;
import static io.synap.extension.storage.StorageTrait.SECRET;

import io.synap.extension.Extension;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.http.OutboundTransport;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.StorageTrait;
import io.synap.jobs.descriptor.JobRunDescriptors;
import io.synap.jobs.descriptor.JobScheduleDescriptors;
import io.synap.jobs.descriptor.JobTypeDescriptors;
import io.synap.logs.LogAnalysis;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Jobs and their schedules. Stateless. */
public final class JobsExtension implements Extension {
    @Override
    public List<CommandSpec> commands() {
        return CommandGroup.commandsOf(JobTypeDescriptors.ALL, JobRunDescriptors.ALL, JobScheduleDescriptors.ALL);
    }

    @Override
    public Map<String, Set<StorageTrait>> reservedNames() {
        Map<String, Set<StorageTrait>> names = new HashMap<>();
        names.put("jobs", Set.of(ACTIVATES, SECRET, JOB_SHARE, RESULTS));
        for (BuiltInJobType type : BuiltInJobType.values()) {
            names.put("jobs:".concat(type.name()), Set.of(BUILT_IN_QUEUE));
        }
        return names;
    }

    @Override
    public List<ExtensionMetrics> newMetrics() {
        return List.of(new JobCounters());
    }

    @Override
    public ExtensionService newService(ExtensionContext context, ExtensionHandler.Registry handlers) {
        LogAnalysis logs = context.get(LogAnalysis.class);
        return new JobService(
                logs.store(),
                context.get(JobSettings.class),
                context.get(JobCounters.class),
                context.get(OutboundTransport.class),
                context.get(CompletionNotifier.class),
                new JobService.Parts(context.get(RequestRollupJob.class), logs.projects()::removeIf),
                handlers);
    }
}
