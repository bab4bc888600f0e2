package io.synap.monitoring.replay;

import java.time.Duration;
import java.util.List;

/**
 * The settings of snapshots and their replay; the server's section {@code replay} explains them. Immutable.
 *
 * @param personal whether personal data is redacted beside secrets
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
