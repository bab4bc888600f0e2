package io.synap.monitoring.replay;

import java.time.Duration;
import java.util.List;

/**
 * The snapshot and replay settings, documented in the {@code replay} configuration section. Immutable.
 *
 * @param personal whether personal data is redacted in addition to secrets
 */
public record HttpReplaySettings(
        List<String> allowedHosts,
        List<String> blockedPaths,
        Duration timeout,
        int concurrentMax,
        boolean personal,
        int bodyBytesMax,
        int snapshotsPerSecond,
        Duration retention,
        long retentionBytes) {}
