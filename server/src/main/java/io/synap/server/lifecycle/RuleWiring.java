package io.synap.server.lifecycle;

import io.synap.server.account.Accounts;
import io.synap.server.command.AccessControl;
import io.synap.server.command.QuotaRule;
import io.synap.server.command.RoleRule;
import io.synap.server.config.RateLimitConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.node.Node;
import io.synap.server.quota.QuotaSettings;
import io.synap.server.quota.QuotaSettings.Rate;
import io.synap.server.quota.Quotas;
import io.synap.server.security.Authenticator;
import java.util.ArrayList;
import java.util.List;

/** The rules of access control: the role of the node, and the rate limits of the configuration. No state. */
final class RuleWiring {
    private RuleWiring() {}

    static AccessControl control(SynapConfig config, Node node, Accounts accounts, List<AccessControl.Rule> more) {
        List<AccessControl.Rule> rules = rules(node, more, config.rateLimit());
        if (config.cluster().enabled() && !config.auth().enabled()) {
            rules.addFirst(new GroupWiring.ClosedRule(accounts));
        }
        return new AccessControl(config.auth().enabled() ? accounts : Authenticator.OPEN, rules);
    }

    static List<AccessControl.Rule> rules(Node node, List<AccessControl.Rule> more, RateLimitConfig config) {
        List<AccessControl.Rule> rules = new ArrayList<>();
        rules.add(new RoleRule(node));
        rules.addAll(more);
        if (config.enabled()) {
            rules.add(new QuotaRule(new Quotas(settings(config))));
        }
        return rules;
    }

    private static QuotaSettings settings(RateLimitConfig config) {
        return switch (config.preset()) {
            case NONE ->
                new QuotaSettings(
                        new Rate(config.requestsPerSecond(), 1, config.burstSize()),
                        config.expensiveCost(),
                        new Rate(config.aiPerMinute(), 60, config.aiPerMinute()));
            case PUBLIC -> new QuotaSettings(new Rate(100, 900, 100), config.expensiveCost(), new Rate(20, 300, 20));
        };
    }
}
