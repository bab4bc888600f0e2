package io.synap.server.core.command;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.value.NativeByteString;
import java.util.function.Predicate;

/**
 * The resource names that a client may use in a command. Every handler checks a name when it reads it, and leaves out
 * others from lists. Immutable, thread-safe.
 */
public final class ResourceAccessFilter {
    /** Every name. */
    public static final ResourceAccessFilter ALL =
            new ResourceAccessFilter(CommandCatalogue.get("command.list"), EffectivePermissions.ALL);

    private final CommandSpec command;
    private final EffectivePermissions rights;
    private final boolean all;

    private ResourceAccessFilter(CommandSpec command, EffectivePermissions rights) {
        this.command = command;
        this.rights = rights;
        this.all = rights.isUnlimited() || allowsAll(command, rights);
    }

    private static boolean allowsAll(CommandSpec command, EffectivePermissions rights) {
        for (Permission each : command.needs()) {
            if (!rights.allowAll(command.domain(), each)) {
                return false;
            }
        }
        return true;
    }

    public static ResourceAccessFilter of(CommandSpec command, EffectivePermissions rights) {
        return rights.isUnlimited() ? ALL : new ResourceAccessFilter(command, rights);
    }

    /** The client's overall permissions. */
    public EffectivePermissions rights() {
        return rights;
    }

    /** With the names that a namespace guards; see {@link EffectivePermissions#unguarded}. */
    public ResourceAccessFilter unguarded() {
        return of(command, rights.unguarded());
    }

    /** Whether these are all names, so that none needs a check. */
    public boolean isAll() {
        return all;
    }

    public boolean contains(NativeRange name) {
        return contains(name.address(), name.length());
    }

    /** Whether it contains a name in native memory. */
    public boolean contains(long name, int length) {
        return all || allows(name, length);
    }

    private boolean allows(long name, int length) {
        for (Permission each : command.needs()) {
            if (!rights.allow(command.domain(), each, name, length)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Selects the names of a list, for one thread. A list is filtered before it is cut into pages, because a cursor shows the last name
     * of its page.
     */
    public Predicate<byte[]> filter() {
        if (all) {
            return name -> true;
        }
        NativeByteString text = new NativeByteString();
        return name -> contains(text.set(name));
    }

    /** @throws SynapException NO_PERMISSION, with the missing permission, if it does not contain the name */
    public void require(NativeRange name) {
        if (!all) {
            for (Permission each : command.needs()) {
                rights.require(command.domain(), each, name);
            }
        }
    }

    /**
     * Checks what the name of a queue does not tell: a wildcard only inspects the job queues that the server consumes.
     *
     * @throws SynapException NO_PERMISSION
     */
    public void requireQueue(ShardAccessor access, NativeRange queue) {
        if (!all && command.writes() && InternalQueues.hasServerJobs(access, queue)) {
            command.needs().forEach(each -> rights.requireNamedQueue(each, queue));
        }
    }

    /**
     * Checks a permission that the command needs only with some of its arguments.
     *
     * @throws SynapException NO_PERMISSION
     */
    public void requireToo(Permission permission, NativeRange name) {
        rights.require(command.domain(), permission, name);
    }

    /**
     * Checks a pattern of names: the client must be allowed to use every name that matches it.
     *
     * @throws SynapException NO_PERMISSION
     */
    public void requirePattern(byte[] pattern) {
        if (!all) {
            for (Permission each : command.needs()) {
                rights.requirePattern(command.domain(), each, pattern);
            }
        }
    }
}
