package io.synap.monitoring;

import io.synap.monitoring.window.RollupSettings;
import java.util.List;

/**
 * The API monitoring settings, documented in the {@code monitor} configuration section. Immutable.
 *
 * @param geoHeader the lower-case name of the geolocation header, or empty
 * @param geoFile the path of the geolocation database, or empty
 */
public record ApiMonitorSettings(
        List<String> paths, String project, String geoHeader, String geoFile, RollupSettings windows) {}
