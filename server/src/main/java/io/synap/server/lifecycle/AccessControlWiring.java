package io.synap.server.lifecycle;

import io.synap.server.cluster.quota.QuotaSettlement;
import io.synap.server.config.RateLimitConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.AccountAuthenticator;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.NodeRoleCheck;
import io.synap.server.core.command.RateLimitCheck;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.quota.RateLimitSettings;
import io.synap.server.core.quota.RateLimitSettings.Rate;
import io.synap.server.core.quota.RateLimiterRegistry;
import io.synap.server.core.security.Authenticator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds the access control rules: the node's role check and the configured rate limits. Used by the threads that start
 * and stop the server.
 */
final class AccessControlWiring implements AutoCloseable {
    private final SynapConfig config;
    private final GridWiring grid;
    private final MetricSourceRegistry telemetry;
    private volatile @Nullable QuotaSettlement settlement;

    AccessControlWiring(SynapConfig config, GridWiring grid, MetricSourceRegistry telemetry) {
        this.config = config;
        this.grid = grid;
        this.telemetry = telemetry;
    }

    AccessControl start(DataNode node, AccountAuthenticator accounts, List<AccessControl.Rule> extraRules)
            throws IOException {
        List<AccessControl.Rule> rules = new ArrayList<>();
        if (config.cluster().enabled() && !config.auth().enabled()) {
            rules.add(new ShardGroupWiring.AuthRequiredRule(accounts));
        }
        rules.add(new NodeRoleCheck(node));
        rules.addAll(extraRules);
        if (config.rateLimit().enabled()) {
            RateLimiterRegistry limiters = limiters(node, settings(config.rateLimit()));
            node.groups().setRelayRequired(!limiters.isClusterWide());
            rules.add(new RateLimitCheck(limiters));
        }
        // This rule refuses clients until the node's shard group has been added to the cluster.
        AccessControl.Rule pendingGroup = grid.createPendingGroupRule(node);
        if (pendingGroup != null) {
            rules.addFirst(pendingGroup);
        }
        return new AccessControl(config.auth().enabled() ? accounts : Authenticator.OPEN, rules);
    }

    /**
     * Creates the rate limiters. With a grid (the Hazelcast message bus between nodes), the nodes share their quotas.
     */
    private RateLimiterRegistry limiters(DataNode node, RateLimitSettings settings) throws IOException {
        if (!grid.grid().isEnabled()) {
            return new RateLimiterRegistry(settings);
        }
        QuotaSettlement started = QuotaSettlement.start(
                grid.grid(), settings, ReplicationWiring.secret(config.replication()), node.scheduler());
        settlement = started;
        telemetry.add(started);
        return new RateLimiterRegistry(started.quotas());
    }

    @Override
    public void close() {
        QuotaSettlement started = settlement;
        if (started != null) {
            started.close();
        }
    }

    /**
     * Converts the configuration. The arguments of a {@link Rate} are the request count, the period in seconds and the
     * burst size.
     */
    private static RateLimitSettings settings(RateLimitConfig config) {
        return switch (config.preset()) {
            case NONE ->
                new RateLimitSettings(
                        new Rate(config.requestsPerSecond(), 1, config.burstSize()),
                        config.expensiveCost(),
                        new Rate(config.aiPerMinute(), 60, config.aiPerMinute()));
            case PUBLIC ->
                new RateLimitSettings(new Rate(100, 900, 100), config.expensiveCost(), new Rate(20, 300, 20));
        };
    }
}
