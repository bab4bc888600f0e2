package io.synap.server.core.command;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.value.NativeByteString;
import java.lang.ref.Reference;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The resource names that a client may use in a command. Handlers authorize each name as they read it, and omit
 * unauthorized names from listings. Immutable. Thread-safe, except that the {@code require} methods of a
 * {@linkplain #recordingIn recording} filter are confined to its event loop.
 */
public final class ResourceAccessFilter {
    /** Allows every name. */
    public static final ResourceAccessFilter ALL =
            new ResourceAccessFilter(CommandCatalogue.get("command.list"), EffectivePermissions.ALL, null);

    private final CommandSpec command;
    private final EffectivePermissions permissions;
    private final boolean allowsAllNames;
    private final @Nullable RenewalChecks renewalChecks;

    private ResourceAccessFilter(
            CommandSpec command, EffectivePermissions permissions, @Nullable RenewalChecks renewalChecks) {
        this.renewalChecks = renewalChecks;
        this.command = command;
        this.permissions = permissions;
        this.allowsAllNames = permissions.isUnlimited() || allowsAll(command, permissions);
    }

    private static boolean allowsAll(CommandSpec command, EffectivePermissions permissions) {
        for (Permission permission : command.requiredPermissions()) {
            if (!permissions.allowsAll(command.domain(), permission)) {
                return false;
            }
        }
        return true;
    }

    public static ResourceAccessFilter of(CommandSpec command, EffectivePermissions permissions) {
        return permissions.isUnlimited() ? ALL : new ResourceAccessFilter(command, permissions, null);
    }

    /** Returns a filter that adds each required name to the checks, unless they are null. */
    public static ResourceAccessFilter recordingIn(
            @Nullable RenewalChecks checks, CommandSpec command, EffectivePermissions permissions) {
        return checks == null ? of(command, permissions) : new ResourceAccessFilter(command, permissions, checks);
    }

    /** The client's overall permissions. */
    public EffectivePermissions permissions() {
        return permissions;
    }

    /** Returns a filter that also covers names guarded by a namespace; see {@link EffectivePermissions#unguarded}. */
    public ResourceAccessFilter unguarded() {
        return recordingIn(renewalChecks, command, permissions.unguarded());
    }

    /** Whether every name is allowed and none is recorded, so that no check is needed. */
    public boolean allowsAllNames() {
        return allowsAllNames && renewalChecks == null;
    }

    public boolean contains(NativeRange name) {
        return contains(name.address(), name.length());
    }

    /** Whether the name at this native address is allowed. */
    public boolean contains(long name, int length) {
        return allowsAllNames || allows(name, length);
    }

    private boolean allows(long name, int length) {
        for (Permission permission : command.requiredPermissions()) {
            if (!permissions.allows(command.domain(), permission, name, length)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns a predicate for filtering a listing; the predicate is not thread-safe. Filter before paginating, because
     * a cursor reveals the last name of its page.
     */
    public Predicate<byte[]> filter() {
        if (allowsAllNames) {
            return name -> true;
        }
        NativeByteString text = new NativeByteString();
        return name -> contains(text.set(name));
    }

    /** @throws SynapException NO_PERMISSION, naming the missing permission, if the name is not allowed */
    public void require(NativeRange name) {
        recordName(name, ResourceAccessFilter::requireRecorded);
        if (!allowsAllNames) {
            for (Permission permission : command.requiredPermissions()) {
                permissions.require(command.domain(), permission, name);
            }
        }
    }

    /**
     * Protects the job queues that the server consumes, which cannot be recognized by name alone. A wildcard grant only
     * allows inspecting them; a write needs a grant that names the queue.
     *
     * @throws SynapException NO_PERMISSION
     */
    public void requireQueue(ShardAccessor access, NativeRange queue) {
        if (!allowsAllNames() && command.writes() && InternalQueues.hasServerJobs(access, queue)) {
            requireExplicitQueueGrant(queue);
        }
    }

    private void requireExplicitQueueGrant(NativeRange queue) {
        recordName(queue, ResourceAccessFilter::requireRecordedQueue);
        if (!allowsAllNames) {
            command.requiredPermissions()
                    .forEach(permission -> permissions.requireExplicitQueueGrant(permission, queue));
        }
    }

    /**
     * Checks a permission that the command needs only with some of its arguments.
     *
     * @throws SynapException NO_PERMISSION
     */
    public void requireAdditional(Permission permission, NativeRange name) {
        if (renewalChecks != null) {
            recordName(name, (filter, copy) -> filter.permissions.require(filter.command.domain(), permission, copy));
        }
        permissions.require(command.domain(), permission, name);
    }

    /**
     * Checks a pattern of names: the client must be allowed to use every name that matches it.
     *
     * @throws SynapException NO_PERMISSION
     */
    public void requirePattern(byte[] pattern) {
        if (renewalChecks != null) {
            record(renewalChecks, command, pattern, ResourceAccessFilter::requirePattern);
        }
        if (!allowsAllNames) {
            for (Permission permission : command.requiredPermissions()) {
                permissions.requirePattern(command.domain(), permission, pattern);
            }
        }
    }

    /** Static, so that the check does not retain the permissions of the former token. */
    private static void record(
            RenewalChecks checks, CommandSpec command, byte[] name, BiConsumer<ResourceAccessFilter, byte[]> check) {
        checks.add(renewed -> check.accept(of(command, renewed.permissions().unguarded()), name));
    }

    private void recordName(NativeRange name, BiConsumer<ResourceAccessFilter, byte[]> check) {
        if (renewalChecks != null) {
            record(renewalChecks, command, name.toArray(), check);
        }
    }

    private void requireRecorded(byte[] name) {
        command.requiredPermissions().forEach(permission -> permissions.require(command.domain(), permission, name));
    }

    private void requireRecordedQueue(byte[] name) {
        NativeByteString queue = new NativeByteString().set(name);
        try {
            requireExplicitQueueGrant(queue);
        } finally {
            Reference.reachabilityFence(queue);
        }
    }
}
