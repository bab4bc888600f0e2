package io.synap.jobs;

import static io.synap.extension.storage.ExtensionStorageFlag.ACTIVATES;
import static io.synap.extension.storage.ExtensionStorageFlag.BUILT_IN_QUEUE;
import static io.synap.extension.storage.ExtensionStorageFlag.JOB_SHARE;
import static io.synap.extension.storage.ExtensionStorageFlag.RESULTS;

import io.synap.extension.Extension;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.jobs.descriptor.JobRunDescriptors;
import io.synap.jobs.descriptor.JobScheduleDescriptors;
import io.synap.jobs.descriptor.JobTypeDescriptors;
import io.synap.logs.LogAnalysisService;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The extension that provides jobs and their schedules. Stateless. */
public final class JobsExtension implements Extension {
    @Override
    public List<CommandSpec> commands() {
        return CommandGroup.commandsOf(JobTypeDescriptors.ALL, JobRunDescriptors.ALL, JobScheduleDescriptors.ALL);
    }

    @Override
    public Map<String, Set<ExtensionStorageFlag>> reservedNames() {
        Map<String, Set<ExtensionStorageFlag>> names = new HashMap<>();
        names.put("jobs", Set.of(ACTIVATES, JOB_SHARE, RESULTS));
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
        LogAnalysisService logs = context.get(LogAnalysisService.class);
        return new JobService(
                logs.store(),
                context.get(JobSettings.class),
                context.get(JobCounters.class),
                context.get(HttpAndMailTransport.class),
                context.get(CompletionNotifier.class),
                new JobService.Dependencies(context.get(RequestRollupJob.class), logs.projects()::hardDeleteIf),
                handlers);
    }
}
