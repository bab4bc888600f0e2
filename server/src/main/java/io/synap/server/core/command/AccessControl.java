package io.synap.server.core.command;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.quota.ClientRateLimiter;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.MissingGrantException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a client may execute a command on this node. Every transport calls it for every command, before the
 * command has any effect. Thread-safe.
 *
 * <p>The check has two stages:
 *
 * <ol>
 *   <li>Permissions: the client's identity must be valid, and must have the permissions that the command needs for at
 *       least one resource name, or for all names if the command affects all of them.
 *   <li>{@link Rule Rules}, such as the node's role and the rate limits. They run in order, and the first refusal wins.
 * </ol>
 *
 * <p>A rule can have side effects, such as taking a rate limit token, so rules run once per command. A command that
 * resumes after a suspension repeats only the first stage, through {@link #recheckPermissions}.
 *
 * <p>This class sees the command, but not the key, queue or room names in its arguments. A handler authorizes each name
 * when it reads it, see {@link ResourceAccessFilter}.
 */
public final class AccessControl {
    /** A reason to refuse commands beside missing permissions, such as the role of the node. Thread-safe. */
    public interface Rule {
        /** Why the client may not execute the command; null when this rule allows it. */
        @Nullable
        SynapException refusal(CommandSpec command, Client client);

        /**
         * Whether this rule allows every command of every client until the event loop has finished the current batch.
         */
        default boolean isOpen() {
            return false;
        }
    }

    /** The sender of a command. */
    public interface Client {
        /** The ID of the connection in the client list; 0 for an in-process client. */
        long clientId();

        /** Who the client is. */
        ClientIdentity identity();

        /** The authentication state of the client's connection. */
        ConnectionAuthState authState();

        /** Whether the client accepts stale reads from a follower. */
        default boolean allowsStaleReads() {
            return false;
        }

        /** Whether the command was routed to this node for local execution, although the node is not the leader. */
        default boolean runsOnNonLeader() {
            return false;
        }

        /**
         * Whether the command counts towards the rate limit. False for requests that a member generates on behalf of a
         * client, such as retries. Called once per command.
         */
        default boolean countsInRateLimit(CommandSpec command) {
            return true;
        }

        /**
         * Called after the command was charged to a cluster-wide quota. A request that can be forwarded remembers the
         * charge in order to refund it.
         */
        default void onQuotaCharged(ClientRateLimiter limiter, RateLimitClass kind) {}

        /** Whether the client is a Redis Cluster client, which chooses the member for each command itself. */
        default boolean isClusterAware() {
            return false;
        }
    }

    /** Has no rules and lets every client do everything. */
    public static final AccessControl OPEN = new AccessControl(List.of());

    private final Authenticator authenticator;
    private final List<Rule> rules;

    public AccessControl(List<Rule> rules) {
        this(Authenticator.OPEN, rules);
    }

    public AccessControl(Authenticator authenticator, List<Rule> rules) {
        this.authenticator = authenticator;
        this.rules = List.copyOf(rules);
    }

    /** Authenticates clients. */
    public Authenticator authenticator() {
        return authenticator;
    }

    /**
     * Checks the client's permissions, and then the rules.
     *
     * @throws SynapException if the client has no permission, or a rule refuses the command
     */
    public void check(CommandSpec command, Client client) {
        checkPermissions(command, client.identity());
        SynapException refusal = refusal(command, client);
        if (refusal != null) {
            throw refusal;
        }
    }

    /**
     * Returns the error of the first rule that refuses the command, or null. Call it only once per command, because
     * rules can charge quotas.
     */
    public @Nullable SynapException refusal(CommandSpec command, Client client) {
        for (Rule rule : rules) {
            SynapException refusal = rule.refusal(command, client);
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    /**
     * Checks only the permissions, for a command that has passed {@link #check} and is resuming. The rules are skipped,
     * because they have already charged the command.
     *
     * @throws SynapException if the client no longer has the permission
     */
    public void recheckPermissions(CommandSpec command, Client client) {
        checkPermissions(command, client.identity());
    }

    /**
     * Whether every rule allows all commands for the event loop's current batch, so that only permissions need
     * checking.
     */
    public boolean isOpen() {
        for (Rule rule : rules) {
            if (!rule.isOpen()) {
                return false;
            }
        }
        return true;
    }

    /** Whether the client has permission to execute the command on at least one resource name. */
    public static boolean isPermitted(CommandSpec command, ClientIdentity client) {
        try {
            checkPermissions(command, client);
            return true;
        } catch (SynapException e) {
            return false;
        }
    }

    /** @throws SynapException UNAUTHENTICATED, or NO_PERMISSION if the client could not execute the command with any name */
    static void checkPermissions(CommandSpec command, ClientIdentity client) {
        EffectivePermissions permissions = client.permissions();
        if (permissions.isUnlimited() || command.has(RedisCommandFlag.NO_AUTH)) {
            return;
        }
        if (!client.isValid()) {
            throw client.refusal();
        }
        PermissionDomain domain = command.domain();
        // This corresponds to -@dangerous in a Redis ACL.
        if (permissions.deniesDangerous() && command.isDangerous()) {
            throw new MissingGrantException(domain, command.name());
        }
        if (command.isForEveryone() || (command.has(CommandTrait.AUTHORIZES_STEPS) && mayUseMessages(permissions))) {
            return;
        }
        for (Permission permission : command.requiredPermissions()) {
            if (command.has(CommandTrait.ON_ALL_NAMES) && !permissions.allowsAll(domain, permission)) {
                throw EffectivePermissions.missingGrantError(domain, permission, "*");
            }
            if (!permissions.allowsAny(domain, permission)) {
                throw EffectivePermissions.missingGrantError(domain, permission, "");
            }
        }
    }

    /** Consumers write too, because they acknowledge and commit offsets. */
    private static boolean mayUseMessages(EffectivePermissions permissions) {
        return Stream.of(PermissionDomain.QUEUE, PermissionDomain.STREAM)
                .anyMatch(domain -> permissions.allowsAny(domain, Permission.READ)
                        || permissions.allowsAny(domain, Permission.WRITE));
    }
}
