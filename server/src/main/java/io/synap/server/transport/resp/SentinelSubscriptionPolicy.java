package io.synap.server.transport.resp;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.security.EffectivePermissions;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * Identifies the subscriptions of Sentinel clients, which share a member's port with the applications. Such a subscription
 * receives only the member's Sentinel events, and does not wait for the leader. Stateless.
 */
public final class SentinelSubscriptionPolicy {
    /** The channel of leader changes. A read grant on it covers all Sentinel events. */
    public static final String SWITCH_MASTER = "+switch-master";

    private static final byte[] SWITCH_MASTER_BYTES = SWITCH_MASTER.getBytes(StandardCharsets.UTF_8);

    /** The channels of the events that members publish. */
    private static final Set<String> EVENTS = Set.of(SWITCH_MASTER, "+slave", "+sentinel", "+sdown", "-sdown");

    /** The channels and patterns that node-redis, Lettuce, go-redis and rueidis request with {@link #EVENTS}. */
    private static final Set<String> ACCOMPANYING_NAMES = Set.of(
            "switch-master",
            "[-+]sdown",
            "[-+]odown",
            "-odown",
            "+slave-reconf-done",
            "+replica-reconf-done",
            "+reboot",
            "+convert-to-slave",
            "+elected-leader",
            "+reset-master",
            "+role-change",
            "fix-slave-config",
            "failover-end",
            "failover-end-for-timeout");

    /** Longer than every name above, so a truncated argument equals none of them. */
    private static final int NAME_BYTES_MAX = 32;

    private SentinelSubscriptionPolicy() {}

    /** Whether a SUBSCRIBE, PSUBSCRIBE or SSUBSCRIBE on a cluster member comes from a Sentinel client. */
    public static boolean matches(RespClientState client, RespArguments request) {
        return namesOnlyEvents(request)
                || (isWildcard(request) && (client.isSentinelClient() || hasSentinelAccount(client)));
    }

    /** Most clients subscribe on a connection of its own, which sends no SENTINEL query. */
    private static boolean namesOnlyEvents(RespArguments request) {
        boolean hasEvent = false;
        for (int i = 1; i < request.count(); i++) {
            String name = request.latin1Prefix(i, NAME_BYTES_MAX);
            if (EVENTS.contains(name)) {
                hasEvent = true;
            } else if (!ACCOMPANYING_NAMES.contains(name)) {
                return false;
            }
        }
        return hasEvent && !request.is(0, "SSUBSCRIBE");
    }

    private static boolean isWildcard(RespArguments request) {
        return request.count() == 2
                && request.is(0, "PSUBSCRIBE")
                && request.latin1Prefix(1, NAME_BYTES_MAX).equals("*");
    }

    /** Lettuce 6 sends only {@code PSUBSCRIBE *}, so nothing but its grant distinguishes it from an application. */
    private static boolean hasSentinelAccount(RespClientState client) {
        EffectivePermissions granted = client.identity().permissions().unguarded();
        // Each grant that covers the pattern "*" also matches that name. allowsAll would miss the grant "**".
        return granted.allows(PermissionDomain.PUBSUB, Permission.WATCH, SWITCH_MASTER_BYTES)
                && !granted.allows(PermissionDomain.PUBSUB, Permission.WATCH, new byte[] {'*'});
    }

    /**
     * Checks that a client may receive Sentinel events.
     *
     * @throws io.synap.protocol.error.SynapException NO_PERMISSION
     */
    public static void requirePermission(EffectivePermissions permissions) {
        permissions.require(PermissionDomain.PUBSUB, Permission.WATCH, SWITCH_MASTER_BYTES);
    }
}
