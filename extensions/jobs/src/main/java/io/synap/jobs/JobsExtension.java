package io.synap.jobs;

import static io.synap.extension.storage.ExtensionStorageFlag.ACTIVATES;
import static io.synap.extension.storage.ExtensionStorageFlag.BUILT_IN_QUEUE;
import static io.synap.extension.storage.ExtensionStorageFlag.RESULTS;
import static io.synap.extension.storage.ExtensionStorageFlag.UNCHARGED;

import io.synap.extension.Extension;
import io.synap.extension.ExtensionContext;
import io.synap.extension.ExtensionService;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.job.BuiltInJobType;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.jobs.descriptor.JobScheduleDescriptors;
import io.synap.jobs.descriptor.JobTypeDescriptors;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The extension that provides job types and their schedules. Stateless. */
public final class JobsExtension implements Extension {
    @Override
    public String enablingSetting() {
        return "jobs.enabled";
    }

    @Override
    public List<CommandSpec> commands() {
        return CommandGroup.commandsOf(JobTypeDescriptors.ALL, JobScheduleDescriptors.ALL);
    }

    @Override
    public Map<String, Set<ExtensionStorageFlag>> reservedNames() {
        Map<String, Set<ExtensionStorageFlag>> names = new HashMap<>();
        names.put("jobs", Set.of(ACTIVATES, UNCHARGED, RESULTS));
        for (BuiltInJobType type : BuiltInJobType.values()) {
            names.put("jobs:".concat(type.name()), Set.of(BUILT_IN_QUEUE));
        }
        return names;
    }

    @Override
    public List<ExtensionMetrics> newMetrics() {
        return List.of();
    }

    @Override
    public ExtensionService newService(ExtensionContext context, ExtensionHandler.Registry handlers) {
        return new JobService(context, handlers);
    }
}
