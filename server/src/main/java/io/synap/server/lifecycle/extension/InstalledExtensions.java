package io.synap.server.lifecycle.extension;

import io.synap.alerting.AlertingExtension;
import io.synap.extension.Extension;
import io.synap.jobs.JobsExtension;
import io.synap.logs.LogsExtension;
import io.synap.monitoring.ApiMonitoringExtension;
import io.synap.server.core.extension.ExtensionProvider;
import java.util.List;

/** The one list of extensions. Stateless. */
public final class InstalledExtensions implements ExtensionProvider {
    @Override
    public List<Extension> extensions() {
        return List.of(new LogsExtension(), new ApiMonitoringExtension(), new AlertingExtension(), new JobsExtension());
    }
}
