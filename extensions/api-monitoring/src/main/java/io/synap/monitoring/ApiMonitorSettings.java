package io.synap.monitoring;

import io.synap.monitoring.window.RollupSettings;
import java.util.List;

/**
 * The settings of API monitoring; the server's section {@code monitor} explains them. Immutable.
 *
 * @param geoHeader in lower case; empty for none
 * @param geoFile empty for none
 */
public record ApiMonitorSettings(
        List<String> paths, String project, String geoHeader, String geoFile, RollupSettings windows) {}
